/** Runs `etcd-cluster`. A failure prints one message, or a stack trace if DEBUG is set. */
import { CommanderError } from "commander";

import { createProgram } from "./program";
import { EXIT, Refusal, UsageError, chooseExitCode } from "./terminal/errors";
import { log, printJsonError, type OutputOptions } from "./terminal/output";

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
    // The parser has printed the help or its error.
    if (!(error instanceof CommanderError)) {
        log(process.env.DEBUG ? (error.stack ?? String(error)) : `error: ${error.message}`);
        fail(error);
    } else if (error.exitCode !== 0) {
        const isIncomplete = error.code === "commander.help";
        fail(new UsageError(isIncomplete ? "a subcommand is missing" : error.message.replace(/^error: /, "")));
    }
});

function fail(error: Error): void {
    const code = chooseExitCode(error, program.args[0]);
    process.exitCode = code;
    if (program.opts<OutputOptions>().output === "json") {
        const kind = Object.entries(EXIT).find(([, each]) => each === code)![0];
        const details =
            error instanceof Refusal ? { message: error.why, next: error.next } : { message: error.message };
        printJsonError({ kind, ...details });
    }
}
