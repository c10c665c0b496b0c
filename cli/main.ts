/** Runs `etcd-cluster`. A failure prints one message, or a stack trace if DEBUG is set. */
import { CommanderError } from "commander";

import { createProgram } from "./program";
import { EXIT, chooseExitCode } from "./terminal/errors";
import { log } from "./terminal/output";

process.stdout.on("error", ({ code, message }: NodeJS.ErrnoException) => {
    // A reader such as `head` may close the pipe early.
    if (code !== "EPIPE") {
        log(`error: cannot write the output: ${message}`);
        process.exitCode = EXIT.failed;
    }
    process.exit();
});

const program = createProgram();
program.parseAsync().catch((error: Error) => {
    if (error instanceof CommanderError) {
        // The parser has printed the help or the error.
        process.exitCode = error.exitCode === 0 ? EXIT.ok : EXIT.usage;
        return;
    }
    log(process.env.DEBUG ? (error.stack ?? String(error)) : `error: ${error.message}`);
    process.exitCode = chooseExitCode(error, program.args[0]);
});
