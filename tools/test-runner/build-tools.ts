/** A standalone program that builds the named tools one at a time, so that each is usable as soon as it is built. */
import { say } from "../support/progress";
import { resolveTools } from "../toolchain";

// Exiting runs the exit handlers, which also stop the compiler.
process.once("SIGTERM", () => process.exit(143));

async function build(names: string[]): Promise<void> {
    for (const name of names) {
        await resolveTools([name]);
    }
}

build(process.argv.slice(2)).catch((error: Error) => {
    say(`error: ${error.message}`);
    process.exit(1);
});
