/** Finds the container engine on which kind runs. */
import { collect } from "../support/run";
import { find } from "../toolchain/packages";

/** Returns the first of `engines` that answers. Otherwise it throws one message, which ends with `alternative`. */
export async function findEngine(engines: string[], alternative: string): Promise<string> {
    const problems: string[] = [];
    for (const engine of engines.filter((each) => find(each))) {
        const { status, stderr } = await collect([engine, "ps"], { timeout: 30_000 });
        if (status === 0) {
            // Podman can be installed under Docker's name, but kind must know which one it calls.
            return (await collect([engine, "--version"])).stdout.startsWith("podman") ? "podman" : engine;
        }
        problems.push(`  ${engine} ps: ${stderr.trim().split("\n").pop() || "no answer"}`);
    }
    const needed = `the cluster runs on kind, which needs ${engines.join(" or ")}`;
    const advice =
        problems.length === 0
            ? "Install it, and run this command again."
            : "Start it, check that your user may use it, and run this command again.";
    throw new Error([`${needed}. ${advice}`, ...problems, alternative].join("\n"));
}
