// A hung member stays in the member list but answers nothing. Hooks still finish in time, and no removal breaks the
// quorum of the remaining members.
import assert from "node:assert/strict";

import { listsDuring } from "../support/shell/member-lists";
import { Cluster, Member } from "../support/shell/cluster";
import type { FakePod, Result } from "../support/shell/pod";

describe("with a hung member", () => {
    let cluster: Cluster;
    let members: Member[];

    before(async () => {
        cluster = await Cluster.ready({ replicas: 3 });
        members = await cluster.settledAt(3);
    });

    after(() => cluster.destroy());

    /** Runs `act` while the given members hang. */
    async function hanging(pods: FakePod[], act: () => Promise<void>): Promise<void> {
        pods.forEach((pod) => pod.signalEtcd("SIGSTOP"));
        try {
            await act();
        } finally {
            pods.forEach((pod) => pod.signalEtcd("SIGCONT"));
        }
    }

    /** The rows of the member table, without the ID column. */
    function rows(table: Result): string[] {
        assert.equal(table.code, 0, table.output);
        const lines = table.output.trim().split("\n").slice(1);
        return lines.map((line) => line.trim().split(/\s+/)).map(([name, , ...rest]) => [name, ...rest].join(" "));
    }

    const list = () => cluster.memberList(cluster.pod(0));

    it("leadership moves to a member that is serving", async () => {
        const last = cluster.pod(2);
        if ((await cluster.leader()) !== last) {
            await cluster.etcdctl(await cluster.leader(), ["move-leader", last.file("data/member-id")]);
        }
        await hanging([cluster.pod(0)], async () => {
            assert.equal((await last.preStop()).code, 0);
            assert.match(last.said, new RegExp(`transferred leadership to ${cluster.pod(1).name}$`, "m"));
            assert.doesNotMatch(last.said, /cannot transfer leadership/);
        });
        await cluster.allReady();
    });

    it("the member table is complete, even in the hung member's pod", async () => {
        await hanging([cluster.pod(0)], async () => {
            const expected = [
                /-0 - - - unreachable$/,
                /-1 (leader|follower) .* healthy$/,
                /-2 (leader|follower) .* healthy$/,
            ];
            for (const table of await Promise.all([cluster.pod(0).members(), cluster.pod(1).members()])) {
                const lines = rows(table);
                assert.equal(lines.length, 3, table.output);
                expected.forEach((pattern, i) => assert.match(lines[i]!, pattern));
            }
        });
        await hanging([cluster.pod(0), cluster.pod(1)], async () => {
            const table = await cluster.pod(2).members();
            assert.equal(table.code, 1, table.output);
            assert.match(table.output, /^no member answers: \S+/);
        });
        await cluster.allReady();
    });

    it("two surplus members stay because removing them would lose the quorum, and their hooks finish in time", async () => {
        await cluster.setReplicas(1);
        const leaving = [cluster.pod(1), cluster.pod(2)];
        leaving.forEach((pod) => (pod.spec.env.LIMIT = "50"));
        await hanging([cluster.pod(0)], async () => {
            const hooks = await Promise.all(leaving.map((pod) => pod.preStop()));
            // A hook that the kubelet had to kill would have no exit code.
            hooks.forEach((hook) => assert.equal(hook.code, 0, hook.output));
        });
        for (const pod of leaving) {
            assert.match(
                pod.said,
                /cannot leave the cluster yet: member \w+ was not removed: .* would not have a quorum/,
            );
            assert.match(pod.said, /not removed in time; another member will remove it/);
        }
        assert.deepEqual(await cluster.waitFor("the list", list), members);
    });

    it("that resumes, the surplus members leave, highest ordinal first, whichever hook started first", async () => {
        const [first, second] = [cluster.pod(1), cluster.pod(2)];
        // Its turn may come late on a slow machine.
        first.spec.env.LIMIT = "120";
        await cluster.waitFor("a member that serves", async () => (await cluster.pod(0).ready()).code === 0);
        const lists = await listsDuring(list, async () => {
            const hook = first.preStop();
            const fewer = (left: Member[]) => left.length < 3;
            await assert.rejects(
                cluster.waitFor("a member to leave", () => list().then(fewer, () => false), 4),
                /the condition was false/,
            );
            const hooks = await Promise.all([hook, second.preStop()]);
            hooks.forEach(({ code, output }) => assert.equal(code, 0, output));
        });
        const seen = new Set(
            lists.map((each) =>
                each
                    .map(({ name }) => name.slice(-1))
                    .sort()
                    .join(""),
            ),
        );
        assert.ok(
            [...seen].every((each) => "012".startsWith(each)),
            [...seen].join(),
        );
        [first, second].forEach((pod) => assert.match(pod.said, /left the cluster/));
        assert.equal((await list()).length, 1);
    });
});
