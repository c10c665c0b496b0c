// What `etcd-cluster` concludes from a reading of the cluster.
import assert from "node:assert/strict";

import { quorumSurvives } from "../../../cli/cluster/evidence";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { parseMembership } from "../../../cli/cluster/membership";
import { findRequest } from "../../../cli/cluster/recovery-request";
import { findCluster } from "../../../cli/cluster/select";
import type { View } from "../../../cli/cluster/view";
import { diagnose } from "../../../cli/diagnosis/diagnose";
import { setting } from "../../../cli/features/check/command";
import { completionsAfter } from "../../../cli/features/completion/command";
import { safeLines, withoutLogins } from "../../../cli/features/report/command";
import { coloured, describe as describeStatus, buildStatus } from "../../../cli/features/status/status";
import { createProgram } from "../../../cli/program";
import { cluster, member, silent, view } from "../../support/unit/cli-view";

const NOW = new Date("2026-03-01T12:10:00Z");
const first = (reading: View) => diagnose(reading, [], NOW)[0]!;
const leaderless = { hasQuorum: false, status: "NOT READY: member a0 has no leader\nreason-code: unready-no-leader" };
const empty = { hasQuorum: false, hasData: false, metrics: undefined, status: "WAITING\nreason-code: wait-quorum" };

describe("the doctor", () => {
    it("finds nothing in a healthy cluster", () =>
        assert.deepEqual(diagnose(view([0, 1, 2].map((n) => member(n))), []), []));

    it("replaces a member on a dead node only if the others have a quorum", () => {
        assert.equal(
            first(view([member(0), silent(1), member(2)])).next,
            "etcd-cluster member replace 1 --context 'my context'",
        );
        const findings = diagnose(view([member(0, leaderless), silent(1), silent(2)]), []);
        assert.equal(findings[0]!.id, "no-quorum");
        assert.deepEqual(
            findings.filter(({ next }) => /replace|recoverFrom/.test(next)),
            [],
        );
    });

    it("recovers from the newest voter that has finished joining", () => {
        const learner = member(2, { ...leaderless, isJoining: true }, 99);
        const lost = [3, 4, 5].map((n) => member(n, empty));
        const { problem } = first(view([member(0, leaderless, 7), member(1, leaderless, 8), learner, ...lost]));
        assert.match(problem, /corrupt\. db-1 is at raft index 8; db-0 is at raft index 7\.$/);
    });

    it("puts a cause that explains the missing quorum first", () => {
        const causes = {
            "scaled-down-too-far": "unready-scaled-down members=3",
            "certificate-refused": "unready-certificate",
            "out-of-memory": "crash-memory",
            "volume-rolled-back": "held-rolled-back",
        };
        for (const [id, code] of Object.entries(causes)) {
            const status = `text\nreason-code: ${code}`;
            assert.equal(first(view([member(0, { hasQuorum: false, status })])).id, id);
        }
    });

    it("tells a member that is on its way from one that needs help", () => {
        const causes = {
            starting: "starting",
            "unready-generation": "fenced",
            "wait-recovery-without-data": "recovering",
            "wait-voters": "join-blocked",
            "refused-clone": "cloned-volume",
            "wait-volume-unusable": "volume-unusable",
        };
        for (const [code, id] of Object.entries(causes)) {
            const status = `text\nreason-code: ${code}`;
            assert.equal(first(view([member(0), member(1), member(2, { hasQuorum: false, status })])).id, id);
        }
    });

    it("prints the line that lifts a fence, unless the volume's values could escape from it", () => {
        const status = "HELD: the cluster was recovered\nreason-code: held-generation";
        const adviceFor = (generation?: string) =>
            first(view([member(0, { hasQuorum: false, status, clusterId: "c1", generation })])).advice!;
        assert.match(adviceFor("1 abc"), /patch configmap db-formation .*"formed":"c1","recovered":"1 abc",/);
        assert.match(adviceFor(), /"recovered":null,"recovery-begun":null\}\}'$/);
        assert.doesNotMatch(adviceFor("1'; reboot; '"), /patch/);
    });

    it("removes a report that blocks the bootstrap only if it is of a surplus ordinal without a PVC", () => {
        const waiting = member(0, { ...empty, status: "WAITING to bootstrap\nreason-code: wait-bootstrap" });
        const state = {
            "member-0": "data x",
            "member-2": "empty n",
            "member-3": "data x",
            "member-4": "foreign y",
        } as const;
        const objects = [{ kind: "PersistentVolumeClaim", metadata: { name: "datadir-db-3" } }];
        assert.match(first(view([waiting], { state, objects })).next, /-p '\{"data":\{"member-4":null\}\}'$/);
        assert.match(first(view([waiting])).next, /describe pod db-0$/);
    });

    it("puts no text of a stranger into a command", () => {
        const next = (user: string) =>
            first(
                view([
                    member(0, {
                        hasQuorum: false,
                        status: `text\nreason-code: unready-unknown-user user=${user}`,
                    }),
                ]),
            ).next;
        assert.match(next("eve"), /^etcd-cluster etcdctl --context 'my context' -- user delete eve$/);
        assert.match(next("$(reboot)"), /user delete USER$/);
    });
});

describe("the quorum without one member", () => {
    it("counts voters without a pod, and no learners", () => {
        const three = view([member(0), member(1), member(2)]);
        assert.equal(quorumSurvives(three, member(0)), true);
        assert.equal(quorumSurvives(view([member(0), member(1), silent(2)]), member(0)), false);
        three.membership!.members.push({ id: "b", name: "", isLearner: true });
        assert.equal(quorumSurvives(three, member(0)), true);
        three.membership!.members.at(-1)!.isLearner = false;
        assert.equal(quorumSurvives(three, member(0)), false);
    });
});

describe("the status", () => {
    it("shows lag, alarms, and members that have not started", () => {
        const membership = parseMembership(
            "a0, started, db-0, https://p, https://c, false\nb7, unstarted, , https://q, , true\nmemberID:160 alarm:NOSPACE \n",
        );
        const status = buildStatus(view([member(0, {}, 7), member(1, {}, 9)], { membership }));
        const rows = status.members.map(({ name, lag, health }) => `${name} ${lag} ${health}`);
        assert.deepEqual(rows, ["db-0 2 NOSPACE", "db-1 0 healthy", "(not started) undefined unreachable"]);
        const text = describeStatus(status, cluster);
        assert.match(text, /^alarm NOSPACE: a database is full.*\nNext: etcd-cluster doctor/m);
        assert.match(coloured(text), /\x1b\[31munreachable\x1b\[0m/);
        assert.equal(coloured(text).replace(/\x1b\[\d+m/g, ""), text);
    });

    it("shows an expired certificate, and the next runs in each schedule's time zone", () => {
        const job = (name: string, schedule: string, timeZone?: string) => ({
            kind: "CronJob",
            metadata: { name },
            spec: { schedule, timeZone },
        });
        const objects = [job("db-backup", "30 8 * * *", "America/New_York"), job("db-defrag", "17 * * * *")];
        const status = buildStatus(view([member(0, { certificateEnds: new Date(0) })], { objects }), NOW);
        assert.equal(status.nextBackup!.toISOString(), "2026-03-01T13:30:00.000Z");
        assert.equal(status.nextDefragmentation!.toISOString(), "2026-03-01T12:17:00.000Z");
        assert.match(describeStatus(status, cluster), /certificates: the members' certificate has EXPIRED/);
    });
});

describe("the search for the cluster", () => {
    const calls: string[] = [];
    const connect = (here: string, everywhere = "", namespace?: string) => ({
        connect: (flags: string[]) =>
            ({
                run: async (args: string[]) => {
                    calls.push([...flags, ...args].join(" "));
                    const config = JSON.stringify({ contexts: [{ name: "current", context: { namespace } }] });
                    const stdout =
                        args[0] === "config" ? config : args.includes("--all-namespaces") ? everywhere : here;
                    return { status: 0, stdout, stderr: "" };
                },
            }) as Kubectl,
    });

    it("fixes the context at the start", async () => {
        await (await findCluster({}, connect("a db db\n"))).kubectl.run(["version"]);
        assert.equal(calls.at(-1), "--context current -n a version");
    });

    it("does not leave the context's namespace for a command that can lose data", async () => {
        const from = (namespace?: string) =>
            findCluster({}, { ...connect("", "prod db db\n", namespace), canLoseData: true });
        await assert.rejects(from("staging"), /namespace, staging, has no etcd cluster.* -n prod$/);
        assert.deepEqual([(await from()).namespace, (await from("default")).namespace], ["prod", "prod"]);
    });

    it("prints commands with the namespace that they need", async () => {
        const found = await findCluster({}, connect("", "prod db db\n", "staging"));
        assert.equal(found.command("reclaim"), "etcd-cluster reclaim -n prod");
    });

    it("finds the only one, also in another namespace or without its StatefulSet", async () => {
        assert.equal((await findCluster({}, connect("a db db\na db db-formation\na db db-recovery\n"))).name, "db");
        assert.equal((await findCluster({}, connect("", "b db db-formation\n"))).namespace, "b");
    });

    it("never guesses, and never leaves a namespace that the user named", async () => {
        await assert.rejects(findCluster({}, connect("a one one\na two two\n")), /-n a --name one\n.*--name two/);
        await assert.rejects(
            findCluster({ namespace: "a" }, connect("", "b db db\n")),
            /no etcd cluster in namespace a/,
        );
    });
});

describe("the report", () => {
    it("drops the fields of etcd's log, panics, and logins in URLs", () => {
        const log = [
            '{"level":"warn","ts":"T","caller":"u.go:1","msg":"slow","request":"key:secret"}',
            "panic: secret",
            "2026-01-01T00:00:00Z db-0: started",
        ];
        assert.deepEqual(safeLines(log.join("\n"), "db-0"), ["warn T u.go:1 slow", log[2]]);
        assert.equal(withoutLogins("http://u:secret@proxy https://s/b?sig=secret"), "http://***@proxy https://s/b?***");
    });
});

describe("shell completion", () => {
    it("offers subcommands, options and their values", () => {
        const after = (...words: string[]) => completionsAfter(createProgram(), words);
        assert.ok(after().includes("doctor") && !after().includes("__complete"));
        assert.ok(["--dry-run", "--context"].every((option) => after("member", "replace").includes(option)));
        assert.deepEqual(after("status", "-o"), ["text", "json"]);
    });
});

describe("a setting for the check", () => {
    it("is text, or JSON for a list or a map", () => {
        const given = [" StorageClass = fast ", 'nodeSelector={"a":"b=c"}', "imageRegistry="];
        assert.deepEqual(
            given.reduce((earlier, text) => setting(text, earlier), {}),
            {
                storageClass: "fast",
                nodeSelector: { a: "b=c" },
                imageRegistry: undefined,
            },
        );
        assert.throws(() => setting("nodeSelector={a:b}"), /as JSON/);
    });

    it("cannot lead out of the check's namespace", () => {
        for (const text of ["namespace=default", "joinExisting=https://etcd:2379", "clients={}", "storageClass"]) {
            assert.throws(() => setting(text), /one of these keys: storageClass/);
        }
    });
});

describe("the command's recovery request", () => {
    it("ends when Pulumi changes its own ConfigMap", () => {
        const own = {
            kind: "ConfigMap",
            metadata: { name: "db-recovery-command" },
            data: { request: "0 a", "valid-for": "7" },
        };
        const at = (resourceVersion: string) =>
            findRequest(
                view([], { objects: [own, { kind: "ConfigMap", metadata: { name: "db-recovery", resourceVersion } }] }),
            );
        assert.deepEqual([at("7")?.request, at("8")], ["0 a", undefined]);
    });
});
