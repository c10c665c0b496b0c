/** One directory of the store, such as that of a cluster ID. */
import * as fs from "fs";
import * as path from "path";

import { Failure, MINUTE } from "../support";
import { sealedRemote, type Key } from "./encryption";
import { isVolume, rclone, runRclone, type Options } from "./rclone";

/** The file that the store has is named like the plain one, and ends in this. */
export const ENCRYPTED = ".enc";

const TRANSFER_TIMEOUT = 20 * MINUTE;
const REQUEST_TIMEOUT = 2 * MINUTE;

export interface Transfer {
    /** Encrypts or decrypts the file. Its name must then end in ENCRYPTED. */
    key?: Key;
    flags?: string[];
}

export class Directory {
    /** `options` apply to every request. */
    constructor(
        readonly remote: string,
        private readonly options: Options = {},
    ) {}

    /** The size of each file by its name. With a pattern, only of those that match it. */
    async list(pattern = "*"): Promise<Map<string, number>> {
        const args = ["lsf", "--files-only", "--format=sp", `--include=/${pattern}`, this.remote];
        const output = await this.run(`list ${this.remote}`, args, { timeout: REQUEST_TIMEOUT });
        const lines = output.toString().matchAll(/^(-?\d+);(.+)$/gm);
        return new Map(lines.map(([, size, name]) => [name!, Number(size)]));
    }

    /** By default it never overwrites. A bucket acknowledges only durable writes, but a volume must be synced. */
    async upload(
        file: string,
        name: string,
        { key, flags = ["--immutable", "--no-traverse"] }: Transfer = {},
    ): Promise<void> {
        const { target, env } = this.locate(name, key);
        const args = ["copyto", ...flags, file, target];
        await this.run(`write to ${this.remote}`, args, { env, timeout: TRANSFER_TIMEOUT });
        if (isVolume()) {
            for (const each of [path.join(this.remote, name), this.remote]) {
                await using handle = await fs.promises.open(each);
                await handle.sync();
            }
        }
    }

    async download(name: string, file: string, { key }: Transfer = {}): Promise<void> {
        const { target, env } = this.locate(name, key);
        const action = `read ${name} from ${this.remote}`;
        fs.rmSync(file, { force: true });
        await this.run(action, ["copyto", "--ignore-times", target, file], { env, timeout: TRANSFER_TIMEOUT });
        // Only some stores report that as an error.
        if (!fs.existsSync(file)) {
            throw new Failure("missing", `cannot ${action}: the file does not exist`);
        }
    }

    /** Yields a file's content without using the disk. A file that does not exist may read as empty. */
    stream(name: string, key?: Key): AsyncGenerator<Buffer> {
        const { target, env } = this.locate(name, key);
        // A second attempt would print the file's start again.
        const args = ["cat", "--retries=1", target];
        return rclone(`read ${name} from ${this.remote}`, args, { ...this.options, env, timeout: TRANSFER_TIMEOUT });
    }

    async delete(name: string): Promise<void> {
        const args = ["deletefile", this.locate(name).target];
        await this.run(`delete ${name} from ${this.remote}`, args, { timeout: REQUEST_TIMEOUT });
    }

    private locate(name: string, key?: Key): { target: string; env?: NodeJS.ProcessEnv } {
        return key
            ? { target: `sealed:${path.basename(name, ENCRYPTED)}`, env: sealedRemote(key, this.remote, ENCRYPTED) }
            : { target: `${this.remote}/${name}` };
    }

    private run(action: string, args: string[], { env, timeout }: Options): Promise<Buffer> {
        return runRclone(action, args, { timeout, ...this.options, env: { ...env, ...this.options.env } });
    }
}
