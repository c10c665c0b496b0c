/** Length-prefixed messages, for gRPC and the courier's socket. The last four bytes of a prefix are the message's length. */

export function addPrefix(prefixBytes: number, message: Buffer): Buffer {
    const prefix = Buffer.alloc(prefixBytes);
    prefix.writeUInt32BE(message.length, prefixBytes - 4);
    return Buffer.concat([prefix, message]);
}

export class FrameReader {
    /** The size of the next frame, or of its prefix until that has arrived. */
    needed: number;
    private chunks: Buffer[] = [];
    private length = 0;

    constructor(private readonly prefixBytes: number) {
        this.needed = prefixBytes;
    }

    /** Returns the messages that the chunk completes. */
    add(chunk: Buffer): Buffer[] {
        this.chunks.push(chunk);
        this.length += chunk.length;
        if (this.length < this.needed) {
            return [];
        }
        const { prefixBytes } = this;
        const messages: Buffer[] = [];
        let rest = Buffer.concat(this.chunks);
        for (;;) {
            this.needed = prefixBytes + (rest.length < prefixBytes ? 0 : rest.readUInt32BE(prefixBytes - 4));
            if (rest.length < this.needed) {
                break;
            }
            messages.push(rest.subarray(prefixBytes, this.needed));
            rest = rest.subarray(this.needed);
        }
        this.chunks = [rest];
        this.length = rest.length;
        return messages;
    }
}
