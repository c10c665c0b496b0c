/** The local cluster and the work directory of one session. */
import * as fs from "fs";
import * as path from "path";

import { deleteKindCluster } from "../dev-cluster/kind";
import { startLocalCluster, stopLocalCluster } from "../dev-cluster/kubernetes";
import { withLock } from "../support/lock";
import { cacheDirectory } from "../support/paths";
import { say } from "../support/progress";
import { pulumiEnvironment } from "../toolchain/pulumi";
import { releaseName, reserveName } from "./cluster-names";
import { withTools } from "./environment";
import type { Prepared } from "./tier";

const homeOf = (name: string): string => cacheDirectory("clusters", name);
const workOf = (name: string): string => cacheDirectory(name);

/** The clusters that tests/e2e/tools creates in its work directory, and leaves running if it is interrupted. */
const NESTED_CLUSTERS = ["other-cluster", "cache/clusters/dev"];

async function removeCluster(name: string): Promise<void> {
    await deleteKindCluster(workOf(name));
    const homes = [homeOf(name), ...NESTED_CLUSTERS.map((nested) => path.join(workOf(name), nested))];
    for (const home of homes.filter((each) => fs.existsSync(each))) {
        await stopLocalCluster({ home });
    }
    fs.rmSync(workOf(name), { recursive: true, force: true });
}

export class TestCluster {
    private name: Promise<string> | undefined;
    private removed = false;

    constructor(private readonly baseName: string) {}

    /** Reserves a name and returns its work directory, which is empty at first. */
    async workDirectory(): Promise<string> {
        return workOf(await this.reserve());
    }

    /** Starts the cluster. Returns the command prefix and the environment that run a program against it. */
    async start(nodes: number, tools: Record<string, string>): Promise<Prepared> {
        const name = await this.reserve();
        const [home, work] = [homeOf(name), workOf(name)];
        const passphrase = path.join(work, "passphrase");
        fs.writeFileSync(passphrase, "test");
        const env = withTools(tools, await pulumiEnvironment(path.join(work, "state"), passphrase));
        // One start at a time: a start needs all of a small machine and times out with less.
        const { kubeconfig, enter } = await withLock(homeOf("starts"), "the start of a cluster", () => {
            this.refuseIfRemoved();
            // The three-node tiers test restarts behind a DNS cache. In the others it would only double their time.
            const dnsCache = nodes > 1;
            return startLocalCluster({ home, tools, nodes, dnsCache, progress: (line) => say(`  ${name}: ${line}`) });
        });
        const test = { TEST_KUBECONFIG: kubeconfig, KUBECONFIG: kubeconfig, TEST_WORK: work, TEST_CLUSTER_HOME: home };
        return { argv: enter, env: { ...env, ...test } };
    }

    async remove(): Promise<void> {
        this.removed = true;
        const name = await this.name?.catch(() => undefined);
        if (name !== undefined) {
            await removeCluster(name);
            releaseName(name);
        }
    }

    private reserve(): Promise<string> {
        this.refuseIfRemoved();
        return (this.name ??= reserveName(this.baseName, removeCluster).then(async (name) => {
            // Tests expect a cluster without history.
            await removeCluster(name);
            fs.mkdirSync(workOf(name), { recursive: true });
            return name;
        }));
    }

    /** A stopped run cleans up while its setup may still be waiting. That setup must not start a cluster afterwards. */
    private refuseIfRemoved(): void {
        if (this.removed) {
            throw new Error("the run was stopped");
        }
    }
}
