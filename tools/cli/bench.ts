/** `npm run bench:backup`, `bench:defragment`: what it takes, and what clients notice of it, on this machine. `--size 10,100` in MB. */
import { sandboxUnavailable } from "../../tests/support/scripts-sandbox";
import { runAlone } from "../test-runner/processes";
import { benchmark } from "../test-runner/tiers";

export async function bench([what = "backup"]: string[], { size }: { size?: string }): Promise<number> {
    const reason = sandboxUnavailable();
    if (reason) {
        throw new Error(reason);
    }
    return runAlone(await benchmark(what, size === undefined ? {} : { BENCH_MEGABYTES: size }));
}
