/** Splits a stream into lines. readline would read up to 1,024 lines ahead of a slow consumer, and a line may hold megabytes. */

/** Enough for a key with two values in base64. etcd recommends requests of at most 10 MiB. */
const MAX_LINE_BYTES = 128 * 2 ** 20;

/** Throws the result of `tooLong` for an endless line, which would otherwise fill the memory. */
export async function* readLines(
    input: AsyncIterable<Buffer>,
    tooLong = (): Error => new Error("a line of the answer is too long"),
): AsyncGenerator<string> {
    let parts: Buffer[] = [];
    let bytes = 0;
    for await (let rest of input) {
        for (let end = rest.indexOf("\n"); end >= 0; end = rest.indexOf("\n")) {
            yield Buffer.concat([...parts, rest.subarray(0, end)]).toString();
            rest = rest.subarray(end + 1);
            parts = [];
            bytes = 0;
        }
        parts.push(rest);
        bytes += rest.length;
        if (bytes > MAX_LINE_BYTES) {
            throw tooLong();
        }
    }
    if (bytes > 0) {
        yield Buffer.concat(parts).toString();
    }
}
