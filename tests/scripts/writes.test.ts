// A rollback stops client writes with member/writes.sh.
import assert from "node:assert/strict";

import { Backup } from "../support/shell/backup";
import { Cluster, type ClusterOptions } from "../support/shell/cluster";

const CASES: [string, Partial<ClusterOptions>][] = [
    ["with auth and client certificates", { tls: true, tlsClientAuth: true }],
    ["without auth", { env: { AUTH: "off" } }],
];

describe("stopping client writes", () => {
    for (const [title, options] of CASES) {
        it(`refuses puts until they are resumed, and allows a backup, ${title}`, async () => {
            await Cluster.with({ replicas: 1, ...options }, async (cluster) => {
                const pod = cluster.pod(0);
                const put = (value: string) => cluster.etcdctl(pod, ["put", "key", value]);
                const assertExits = async (action: string, expected: number) => {
                    const { code, output } = await pod.exec(["/toolbox/sh", "/scripts/member/writes.sh", action], 60);
                    assert.equal(code, expected, `${action}: ${output}`);
                };
                await cluster.createPods();
                await cluster.allReady();
                const isOn = options.env?.AUTH !== "off";
                assert.match(await cluster.etcdctl(pod, ["auth", "status"]), new RegExp(`Status: ${isOn}`));
                await put("before");
                await assertExits("are-stopped", 1);

                await assertExits("stop", 0);
                await assert.rejects(put("during"), /database space exceeded/);
                const backup = await Backup.make(cluster);
                assert.equal(await backup.all(), undefined, backup.verdict);
                assert.equal((await pod.ready()).code, 0);
                assert.equal((await pod.live()).code, 0);
                await assertExits("are-stopped", 0);
                assert.equal(await cluster.etcdctl(pod, ["get", "key", "--print-value-only"]), "before");

                await assertExits("resume", 0);
                await assertExits("are-stopped", 1);
                assert.equal(await put("after"), "OK");
            });
        });
    }
});
