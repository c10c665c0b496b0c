// One member's database differs from the others. etcd detects this, the pods report it, and docs/troubleshooting.md has
// the fix.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";

import { etcdVariables } from "../../components/etcd-cluster/resources/server/corruption-checks";
import { flagVariables } from "../../components/etcd-cluster/resources/pods/variables";
import { ETCD } from "../../tools/toolchain/pins";
import { login, put, readPrefix } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

const environment = (variables: { name: string; value?: unknown }[]) =>
    Object.fromEntries(variables.map(({ name, value }) => [name, String(value)]));
const env = environment(flagVariables({ "corrupt-check-time": "5s" }) as { name: string }[]);
/** The pod template's default variables. */
const byDefault = environment(etcdVariables({ version: ETCD, etcdFlags: {} }) as { name: string }[]);

const MEMBERS = ["/toolbox/sh", "/scripts/members.sh"];
const etcdctl = (words: string) => ["/toolbox/sh", "/scripts/etcdctl.sh", ...words.split(" ")];

/** Retries the command until it succeeds, because etcdctl may time out on a busy machine. */
const typed = (cluster: Cluster, pod: FakePod, command: string[]) =>
    cluster.waitFor(command.join(" "), async () => {
        const { code, output } = await pod.exec(command, 60);
        assert.equal(code, 0, output);
        return output;
    });

/** Writes a key, then stops the member and changes the value in its database. */
async function differ(cluster: Cluster, wrong: FakePod): Promise<(key: string, value: string) => Promise<unknown>> {
    const url = cluster.pod(0).clientUrl;
    const write = async (key: string, value: string) => put(url, key, value, await login(url, cluster.password));
    await write("colour", "white-wall");
    await wrong.delete();
    execFileSync("sed", ["-i", "s/white-wall/black-wall/g", wrong.path("data/default.etcd/member/snap/db")]);
    return write;
}

describe("a member whose data differs from the others", () => {
    it("does not serve and points to the runbook, while the others continue", () =>
        Cluster.with({ replicas: 3, env: byDefault }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const wrong = cluster.pod(2);
            const write = await differ(cluster, wrong);
            await wrong.create();
            await cluster.saysUnready(wrong, /^CRASHED: etcd found data inconsistency with peers.*'Alarm CORRUPT'/);
            await write("other", "value");
            assert.match(wrong.log, /found data inconsistency with peers/);

            await wrong.delete();
            wrong.wipeData();
            await wrong.create();
            await cluster.allReady();
            const token = await login(wrong.clientUrl, cluster.password);
            assert.equal((await readPrefix(wrong.clientUrl, "colour", token)).get("colour"), "white-wall");
        }));

    it("is detected by etcd, reported by every pod, and repaired by a new volume", () =>
        Cluster.with({ replicas: 3, env }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const [first, , wrong] = cluster.pods as [FakePod, FakePod, FakePod];
            // The leader raises the alarm for other members, so the corrupt member must not lead.
            const [id] = (await cluster.memberList()).filter(({ name }) => name === first.name);
            const all = cluster.pods.map((pod) => pod.clientUrl).join();
            await cluster.etcdctl(first, ["move-leader", id!.id, `--endpoints=${all}`]);
            const write = await differ(cluster, wrong);
            await wrong.create();

            await cluster.saysUnready(first, /^alarm CORRUPT: members have inconsistent data.*'Alarm CORRUPT'/, 120);
            await cluster.saysUnready(wrong, /^alarm CORRUPT: /);
            assert.match(await typed(cluster, first, MEMBERS), new RegExp(`^${wrong.name} .* CORRUPT$`, "m"));
            const hashes = [
                ...(await typed(cluster, first, etcdctl("endpoint hashkv --cluster -w table"))).matchAll(
                    /\/\/([\w-]+)\.\S+ \| +(\d+) \|/g,
                ),
            ];
            const odd = hashes.filter(([, , hash]) => hashes.filter((other) => other[2] === hash).length === 1);
            assert.deepEqual(
                odd.map(([, name]) => name),
                [wrong.name],
            );
            await assert.rejects(write("colour", "green"), /corrupt cluster/);

            // As `etcd-cluster member replace` does.
            await wrong.delete();
            wrong.wipeData();
            await wrong.create();
            await typed(cluster, first, etcdctl("alarm disarm"));
            await cluster.allReady();
            await cluster.settledAt(3);
            await write("other", "value");
            const token = await login(wrong.clientUrl, cluster.password);
            assert.equal((await readPrefix(wrong.clientUrl, "colour", token)).get("colour"), "white-wall");
            assert.doesNotMatch(await typed(cluster, first, MEMBERS), /CORRUPT/);
        }));
});
