/** A private temporary directory, for files that may hold credentials. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Runs `work` with a new directory, and removes the directory afterwards, even if a signal ends this process. */
export async function withTemporaryDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "pulumi-etcd-"));
    const remove = () => fs.rmSync(directory, { recursive: true, force: true });
    const exit = (signal: NodeJS.Signals) => {
        // Another listener means that the process survives the signal, for example while a shell runs.
        if (process.listenerCount(signal) === 1) {
            process.exit(128 + os.constants.signals[signal]);
        }
    };
    process.on("exit", remove);
    SIGNALS.forEach((signal) => process.on(signal, exit));
    try {
        return await work(directory);
    } finally {
        SIGNALS.forEach((signal) => process.removeListener(signal, exit));
        process.removeListener("exit", remove);
        remove();
    }
}
