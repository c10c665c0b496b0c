/** Converts keys and values between the archiver's base64 and text for the terminal. */

export const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** Shows the start of the bytes on one line, with escapes for all that is not printable text. */
export function shown(encoded: string, limit = 200): string {
    const bytes = Buffer.from(encoded, "base64");
    const isText = Buffer.from(bytes.toString()).equals(bytes);
    const characters = [...bytes.subarray(0, 4 * limit).toString(isText ? "utf8" : "latin1")];
    const start = characters.slice(0, limit).join("");
    const escaped = start.replace(isText ? /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\\]/gu : /[^ -[\]-~]/g, (character) =>
        Buffer.from(character, isText ? "utf8" : "latin1")
            .toString("hex")
            .replace(/../g, "\\x$&"),
    );
    return Buffer.byteLength(start, isText ? "utf8" : "latin1") < bytes.length
        ? `${escaped}... (${bytes.length} bytes)`
        : escaped;
}
