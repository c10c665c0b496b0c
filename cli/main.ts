/** Runs `etcd-cluster`. A failure prints one message, or a stack trace if DEBUG is set. */
import { CommanderError } from "commander";

import { createProgram } from "./program";
import { EXIT, exitCodeOf } from "./support/errors";
import { say } from "./support/output";

// A reader such as `head` may close the pipe early.
process.stdout.on("error", () => process.exit());

createProgram()
    .parseAsync()
    .catch((error: Error) => {
        if (error instanceof CommanderError) {
            // The parser has printed the help or the error.
            process.exitCode = error.exitCode === 0 ? EXIT.ok : EXIT.usage;
            return;
        }
        say(process.env.DEBUG ? (error.stack ?? String(error)) : `error: ${error.message}`);
        process.exitCode = exitCodeOf(error);
    });
