// One member's database says something else than the others': etcd itself finds that, the pods say it, and docs/operations.md has the way out.
import assert from "assert";
import { execFileSync } from "child_process";

import { etcdVariables } from "../../components/etcd-cluster/members/corruption-checks";
import { flagVariables } from "../../components/etcd-cluster/members/etcd-flags";
import { ETCD } from "../../tools/toolchain/pins";
import { runbook } from "../support/runbook";
import { login, put, readPrefix } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

const environment = (variables: { name: string; value?: unknown }[]) =>
    Object.fromEntries(variables.map(({ name, value }) => [name, String(value)]));
const env = environment(flagVariables({ "corrupt-check-time": "5s" }) as { name: string }[]);
/** As the pod template has it. */
const byDefault = environment(etcdVariables({ version: ETCD, etcdFlags: {} }) as { name: string }[]);

/** What the document has typed into the pod of ordinal 0, by block. */
const commands = runbook("Alarm CORRUPT", "docs/troubleshooting.md").map((block) =>
    [...block.matchAll(/exec \$NAME-0 -c etcd -- (.*?) *(#.*)?$/gm)].map(([, command]) => command!.split(" ")),
);

/** Until it is answered: on a loaded machine etcdctl may run out of time. */
const typed = (cluster: Cluster, pod: FakePod, command: string[]) =>
    cluster.waitFor(command.join(" "), async () => {
        const { code, output } = await pod.exec(command, 60);
        assert.equal(code, 0, output);
        return output;
    });

/** Writes a key, and gives that member another value of it while it is away. */
async function differ(cluster: Cluster, wrong: FakePod): Promise<(key: string, value: string) => Promise<unknown>> {
    const url = cluster.pod(0).clientUrl;
    const write = async (key: string, value: string) => put(url, key, value, await login(url, cluster.password));
    await write("colour", "white-wall");
    await wrong.delete();
    execFileSync("sed", ["-i", "s/white-wall/black-wall/g", wrong.path("data/default.etcd/member/snap/db")]);
    return write;
}

describe("a member with other data than the rest", () => {
    it("does not begin to serve it, and says where to look; the others go on", () =>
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

    it("is found by etcd, shown by every pod, and replaced as the document says", () =>
        Cluster.with({ replicas: 3, env }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const [first, , wrong] = cluster.pods as [FakePod, FakePod, FakePod];
            // Who leads raises the alarm for others.
            const [id] = (await cluster.memberList()).filter(({ name }) => name === first.name);
            const all = cluster.pods.map((pod) => pod.clientUrl).join();
            await cluster.etcdctl(first, ["move-leader", id!.id, `--endpoints=${all}`]);
            const write = await differ(cluster, wrong);
            await wrong.create();

            const [look, replace] = commands as [string[][], string[][]];
            await cluster.saysUnready(first, /^alarm CORRUPT: members have inconsistent data.*'Alarm CORRUPT'/, 120);
            await cluster.saysUnready(wrong, /^alarm CORRUPT: /);
            assert.match(await typed(cluster, first, look[0]!), new RegExp(`^${wrong.name} .* CORRUPT$`, "m"));
            const hashes = [...(await typed(cluster, first, look[1]!)).matchAll(/\/\/([\w-]+)\.\S+ \| +(\d+) \|/g)];
            const odd = hashes.filter(([, , hash]) => hashes.filter((other) => other[2] === hash).length === 1);
            assert.deepEqual(
                odd.map(([, name]) => name),
                [wrong.name],
            );
            await assert.rejects(write("colour", "green"), /corrupt cluster/);

            // As the two lines before it have Kubernetes do.
            await wrong.delete();
            wrong.wipeData();
            await wrong.create();
            await typed(cluster, first, replace[0]!);
            await cluster.allReady();
            await cluster.settledAt(3);
            await write("other", "value");
            const token = await login(wrong.clientUrl, cluster.password);
            assert.equal((await readPrefix(wrong.clientUrl, "colour", token)).get("colour"), "white-wall");
            assert.doesNotMatch(await typed(cluster, first, look[0]!), /CORRUPT/);
        }));
});
