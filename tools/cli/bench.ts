/** `npm run bench -- NAME`: runs a benchmark on this machine. `--size 10,100` sets the database sizes in MB. */
import { sandboxUnavailable } from "../test-runner/sandbox";
import { localClusterUnavailable } from "../dev-cluster/kubernetes";
import { runTests } from "../test-runner";
import { runAlone } from "../test-runner/processes";
import { benchmark, clusterBenchmark } from "../test-runner/tiers";
import { resolveTools } from "../toolchain";
import { clientPrograms } from "../toolchain/client-programs";

const IN_SANDBOX = ["backup", "archive", "replay", "defragment", "logins", "usage"];
const ON_CLUSTER = ["sizing", "performance", "restore", "dns", "commands", "growth"];

export async function bench(name: string, options: { size?: string; grep?: string }): Promise<number> {
    const onCluster = ON_CLUSTER.includes(name);
    if (!onCluster && !IN_SANDBOX.includes(name)) {
        throw new Error(`unknown benchmark ${name}. Choose one of: ${[...IN_SANDBOX, ...ON_CLUSTER].join(", ")}`);
    }
    const reason = onCluster ? localClusterUnavailable() : sandboxUnavailable();
    if (reason) {
        throw new Error(onCluster ? `the local cluster cannot run here: ${reason}` : reason);
    }
    const settings = options.size === undefined ? {} : { BENCH_MEGABYTES: options.size };
    if (!onCluster) {
        const clients = name === "logins" ? { TEST_CLIENTS: await clientPrograms() } : {};
        const registry = name === "archive" ? { TEST_REGISTRY: (await resolveTools(["registry"])).registry } : {};
        return runAlone(await benchmark(name, { ...settings, ...clients, ...registry }, options.grep));
    }
    const tier = clusterBenchmark(name, settings);
    return runTests([tier.name], options.grep, { gate: [], rest: [], apart: [tier] });
}
