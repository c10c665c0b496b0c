/** Runs the `npm run …` commands. A failure prints one message, or a stack trace if DEBUG is set. */
import { say } from "../support/progress";
import { createProgram } from "./program";

/** Waits for buffered output first, because process.exit drops what a pipe has not taken yet. */
function exit(code = process.exitCode): void {
    process.stdout.write("", () => process.stderr.write("", () => process.exit(code)));
}

createProgram()
    .parseAsync()
    .then(
        () => exit(),
        (error: Error) => {
            say(process.env.DEBUG ? (error.stack ?? String(error)) : `error: ${error.message}`);
            exit(1);
        },
    );
