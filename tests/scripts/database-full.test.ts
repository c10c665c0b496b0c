// etcd enforces the quota that the program sets, and compaction and defragmentation recover a full database,
// with and without TLS. Cases 19 and 19b of the fault matrix test this on Kubernetes under load.
import assert from "node:assert/strict";

import { etcdContainer } from "../../components/etcd-cluster/resources/members/etcd-container";
import { resolve } from "../../components/etcd-cluster/settings/options/resolve";
import { login, put, readPrefix } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

const NO_SPACE = /429 etcdserver: mvcc: database space exceeded/;
const VALUE = "x".repeat(500_000);

/** The pod template's ETCD_ variables. */
const env = Object.fromEntries(
    (etcdContainer(resolve({ quotaBackendBytes: "16Mi" }), "token").env as { name: string; value?: string }[])
        .filter(({ name }) => name.startsWith("ETCD_"))
        .map(({ name, value }) => [name, value!]),
);

/** Runs etcdctl in the pod, as `etcd-cluster reclaim` does. */
async function etcdctlIn(pod: FakePod, ...args: string[]): Promise<string> {
    const { code, output } = await pod.exec(["/toolbox/sh", "/scripts/etcdctl.sh", ...args], 60);
    assert.equal(code, 0, output);
    return output;
}

describe("a database at its quota", () => {
    for (const tls of [false, true]) {
        it(`rejects only writes, until space is reclaimed, ${tls ? "with" : "without"} TLS`, () =>
            Cluster.with({ replicas: 2, tls, env }, async (cluster) => {
                await cluster.createPods();
                await cluster.allReady();
                const [first] = cluster.pods as [FakePod, FakePod];
                const url = first.clientUrl;
                const token = await login(url, cluster.password);
                const refused = () =>
                    put(url, "full", VALUE, token).then(
                        () => false,
                        (error: Error) => NO_SPACE.test(error.message),
                    );
                await cluster.waitFor("a write to be refused", refused, 180);
                for (const pod of cluster.pods) {
                    assert.match(await etcdctlIn(pod, "alarm", "list"), /alarm:NOSPACE/);
                    // One probe fails to report the alarm. The next ones pass, so the pod stays Ready.
                    await cluster.saysUnready(pod, /^alarm NOSPACE: .*'The database is full'/, 120);
                    assert.equal((await pod.ready()).code, 0);
                    assert.equal((await pod.live()).code, 0);
                    await assert.rejects(put(pod.clientUrl, "other", "value", token), NO_SPACE);
                    assert.equal((await readPrefix(pod.clientUrl, "full", token)).get("full"), VALUE);
                }
                // The member table also shows the alarm, although etcdctl prints its member ID in a different format.
                const table = (await first.members()).output;
                assert.match(table, / NOSPACE$/m);
                assert.match(table, /^alarm NOSPACE: .* refuse writes/m);
                // A pod that restarts meanwhile becomes Ready, and the alarm remains.
                await first.delete();
                await first.create();
                await cluster.allReady();
                await assert.rejects(put(url, "other", "value", await login(url, cluster.password)), NO_SPACE);

                const status = await etcdctlIn(first, "endpoint", "status", "--cluster", "-w", "json");
                const [, revision] = /"revision":([0-9]*)/.exec(status)!;
                assert.ok((status.match(/alarm:NOSPACE/g) ?? []).length >= 2, status);
                await etcdctlIn(first, "compact", "--physical", "--command-timeout=10m", revision!);
                for (const pod of cluster.pods) {
                    await etcdctlIn(pod, "defrag", "--command-timeout=10m");
                }
                await etcdctlIn(first, "alarm", "disarm");
                assert.doesNotMatch(await etcdctlIn(first, "alarm", "list"), /NOSPACE/);
                assert.doesNotMatch((await first.members()).output, /NOSPACE/);
                for (const pod of cluster.pods) {
                    await put(pod.clientUrl, "full", VALUE, await login(pod.clientUrl, cluster.password));
                }
                assert.ok(cluster.pods.every((pod) => pod.restarts === 0));
            }));
    }
});
