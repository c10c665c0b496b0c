/** Locks between runs. */
import * as fs from "fs";
import * as path from "path";

import { lock } from "proper-lockfile";

import { say } from "./progress";

/** A holder renews its lock. That of a killed run is taken over after this time, which a busy machine must not exceed. */
const STALE_MS = 30_000;
const RETRIES = { forever: true, minTimeout: 200, maxTimeout: 200 };

/** Runs `work` while holding the lock on `subject`, a path that need not exist. Reports once that it waits. */
export async function withLock<T>(subject: string, what: string, work: () => Promise<T>): Promise<T> {
    fs.mkdirSync(path.dirname(subject), { recursive: true });
    const options = { lockfilePath: `${subject}.locked`, realpath: false, stale: STALE_MS, update: 2000 };
    const release = await lock(subject, options).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== "ELOCKED") {
            throw error;
        }
        say(`- waiting for another run to release the lock on ${what}`);
        return lock(subject, { ...options, retries: RETRIES });
    });
    try {
        return await work();
    } finally {
        await release();
    }
}
