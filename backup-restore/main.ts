/**
 * The program that takes, verifies, lists, expires and restores backups, and runs the archiver. The component packs it into one file, which runs in the official Node.js image.
 * It imports nothing from outside this directory but Node.js and etcd-client/.
 */
import { backup } from "./commands/backup";
import { check } from "./commands/check";
import { courier } from "./commands/courier";
import { idle, keepAwake } from "./commands/idle";
import { printHistory } from "./commands/history";
import { printKeys } from "./commands/prefix";
import { printBackups, printPoint, printWindows } from "./commands/queries";
import { record } from "./commands/record";
import { restore } from "./commands/restore";
import { survey } from "./commands/survey";
import { END, EXIT_NOT_RESTORABLE, type BackupStep, type Queries, type Query } from "./contract";
import { NotRestorable } from "./replay/target";
import { reportWaits } from "./store/client";
import { errorMessage, log } from "./support";

const QUERIES: { [Q in Query]: (...args: Queries[Q]["args"]) => Promise<void> } = {
    backups: printBackups,
    windows: printWindows,
    resolve: printPoint,
    history: printHistory,
    keys: printKeys,
};
const COMMANDS = { ...QUERIES, survey } as Record<string, (...args: string[]) => Promise<void>>;

const [name = "", ...args] = process.argv.slice(2);
if (name === "backup") {
    void backup(args[0] as BackupStep);
} else if (name === "restore") {
    void restore();
} else if (name === "check") {
    void check();
} else if (name === "record") {
    record();
} else if (name === "courier") {
    courier();
} else if (name === "idle") {
    idle();
} else {
    reportWaits(log);
    keepAwake();
    // process.exit runs the exit handlers, which kill the temporary etcd.
    process.once("SIGTERM", () => process.exit(1));
    COMMANDS[name]!(...args)
        .then(() => process.stdout.write(`${END}\n`))
        .catch((error: unknown) => {
            process.stderr.write(`error: ${errorMessage(error)}\n`);
            process.exitCode = error instanceof NotRestorable ? EXIT_NOT_RESTORABLE : 1;
        });
}
