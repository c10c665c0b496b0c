// The doctor's advice leads out: it is accepted as printed, and waiting has a deadline.
import assert from "node:assert/strict";

import type { Command } from "commander";
import * as fc from "fast-check";

import type { Member, View } from "../../../cli/cluster/view";
import { advise } from "../../../cli/features/doctor/accepted-advice";
import { planReplacement } from "../../../cli/features/member/plan";
import { planReclaim } from "../../../cli/features/reclaim/plan";
import { planRecovery } from "../../../cli/features/recover/plan";
import { planRestart } from "../../../cli/features/restart/plan";
import { checkRestore } from "../../../cli/features/restore/plan";
import { createProgram } from "../../../cli/program";
import { awaitsCleanup, resumable } from "../../../cli/recovery/plan";
import { POD_CODES, type ClusterState } from "../../../components/etcd-cluster/for-cli";
import { deleting, KINDS, LEADERLESS, member, silent, supported } from "../../support/unit/cli-view";

const NOW = new Date();
const ago = (minutes: number) => new Date(+NOW - minutes * 60_000);
const first = (reading: View, warnings: object[] = []) => advise(reading, warnings as never, NOW)[0]!;
const beside = (other: Member) => supported([member(0), member(1), other]);

function downFor(minutes: number, each: Member): Member {
    each.pod!.status!.conditions = [{ type: "Ready", status: "False", lastTransitionTime: ago(minutes) }];
    return each;
}

const reporting = (code: string, n: number) =>
    member(n, {
        hasQuorum: false,
        hasData: !/^wait-(all-empty|quorum|bootstrap)/.test(code),
        status: `text\nreason-code: ${code}`,
        ...(!code.startsWith("unready") && { metrics: undefined }),
    });

const sized = (metrics: object) => (reading: View) =>
    reading.members.forEach(({ report }) => Object.assign(report?.metrics ?? {}, metrics));
const alarm = (type: string) => (reading: View) => void reading.membership?.alarms.push({ memberId: "a0", type });
const having = (kind: string, name: string, rest: object) => (reading: View) =>
    void reading.objects.push({ kind, metadata: { name }, ...rest });

const REQUEST = {
    request: "0 n backup-n.db",
    purpose: "restore backup:-7200000",
    backup: "p1",
    expires: "900",
};

const CLUSTER_FAULTS = {
    full: alarm("NOSPACE"),
    corrupt: alarm("CORRUPT"),
    nearlyFull: sized({ dbSize: 1.7e9 }),
    liveKeys: (reading: View) => alarm("NOSPACE")(Object.assign(reading, { state: { reclaimed: "900 2000000000" } })),
    failedRollout: having("Job", "db-rollout", { status: { conditions: [{ type: "Failed", status: "True" }] } }),
    oldRollout: having("Job", "db-rollout", {}),
    expiredClient: having("ConfigMap", "db-certificates", {
        data: { expiries: '{"the certificate of client a":"2020-01-01"}' },
    }),
    interruptedRestore: having("ConfigMap", "db-recovery-command", { data: { ...REQUEST, "valid-for": "7" } }),
    wrongPassword: (reading: View) =>
        Object.assign(reading, { membership: undefined, problem: "authentication failed" }),
    noStatefulSet: (reading: View) => delete reading.statefulSet,
    noClusterState: (reading: View) => delete reading.state,
    noBackups: (reading: View) => (reading.objects = reading.objects.filter(({ kind }) => kind !== "Job")),
    sharedNode: ({ members }: View) => Object.assign(members[0]!.pod?.spec ?? {}, { nodeName: "other" }),
};

const MEMBER_FAULTS: Record<string, (n: number) => Member> = {
    ...KINDS,
    ...Object.fromEntries(POD_CODES.map((code) => [code, (n: number) => reporting(code, n)])),
};

function withFaults(size: number, names: string[], minutes = 0): View {
    const members = Array.from({ length: size }, (_, n) => (MEMBER_FAULTS[names[n]!] ?? member)(n));
    const hasQuorum = members.filter(({ report, isReady }) => isReady || report?.hasQuorum).length > size / 2;
    const reading = supported(
        members.map((each, n) => (each.report?.hasQuorum && !hasQuorum ? member(n, LEADERLESS) : each)),
    );
    reading.members.filter(({ pod, isReady }) => pod && !isReady).forEach((each) => downFor(minutes, each));
    reading.statefulSet!.spec!.template.spec!.affinity = { podAntiAffinity: {} };
    names.forEach((name) => CLUSTER_FAULTS[name as keyof typeof CLUSTER_FAULTS]?.(reading));
    return reading;
}

/** Parses the line with the real command line, and computes its plan. Returns the command's name. */
function plan(reading: View, line: string): string {
    let parsed!: Command;
    const intercept = (command: Command): unknown =>
        command.commands.length > 0
            ? command.commands.forEach(intercept)
            : command.action(() => void (parsed = command));
    const program = createProgram();
    intercept(program);
    const words = line.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", ""));
    program.parse(words.slice(1), { from: "user" });
    const options = parsed.optsWithGlobals();
    const [argument] = parsed.processedArgs;
    assert.equal(options.context, "my context");
    const planners: Record<string, () => unknown> = {
        restart: () => planRestart(reading, argument),
        replace: () => planReplacement(reading, argument),
        reclaim: () => planReclaim(reading),
        recover: () => planRecovery(reading, options),
        restore: () => checkRestore(reading, { given: argument, isFile: argument === "FILE" }, options),
    };
    planners[parsed.name()]?.();
    return parsed.name();
}

describe("a cluster whose StatefulSet is gone", () => {
    const dataWith = (...names: string[]) => {
        const objects = names.map((name) => ({ kind: "PersistentVolumeClaim", metadata: { name } }));
        return first({ ...supported([]), statefulSet: undefined, objects }).data;
    };

    it("has safe data only if a member's PVC exists", () => {
        assert.match(dataWith("datadir-db-2"), /safe/);
        assert.match(dataWith("backups"), /^No member has a PVC/);
    });
});

describe("the advice for any two faults", () => {
    it("parses, passes its own plan, and never leads back to the doctor", async () => {
        const fault = fc.oneof(
            ...[CLUSTER_FAULTS, MEMBER_FAULTS, KINDS].map((all) => fc.constantFrom(...Object.keys(all))),
        );
        const seen = new Set<string>();
        const holds = fc.property(
            fc.constantFrom(3, 5, 1),
            fc.tuple(fault, fault),
            fc.constantFrom(0, 60),
            (size, names, minutes) => {
                const reading = withFaults(size, names, minutes);
                const findings = advise(reading, [], NOW);
                const text = findings.map(({ advice, next }) => `${advice}\n${next}`).join("\n");
                for (const [line] of text.matchAll(/etcd-cluster [^&\n]*/g)) {
                    seen.add(plan(reading, line));
                }
                assert.ok(!seen.has("doctor"));
                // `status` points to the doctor, so it is advice only for a wait.
                if (findings[0]?.next.startsWith("etcd-cluster status")) {
                    assert.match(
                        findings[0].advice!,
                        minutes === 0 ? /Wait|by itself|pending|Bring back/ : /Wait until|^Fix|^Bring back/,
                    );
                }
            },
        );
        await fc.assert(holds, { seed: 1, numRuns: 1500 });
        assert.deepEqual([...seen].sort(), [
            "back",
            "etcdctl",
            "list",
            "reclaim",
            "recover",
            "replace",
            "restart",
            "restore",
            "save",
            "status",
            "usage",
        ]);
    });
});

describe("the advice that discards history or deletes keys", () => {
    for (const faults of [["full"], ["nearlyFull"], ["liveKeys"], ["unknown, not Ready", "liveKeys"]]) {
        it(`points to usage first: ${faults.join(", ")}`, () => {
            const reading = withFaults(3, faults);
            assert.match(first(reading).advice ?? "", /^First see .*: etcd-cluster usage --context/m);
            assert.match(planReclaim(reading).text.join("\n"), /^First see .*: etcd-cluster usage --context/m);
        });
    }
});

describe("a full database beside a missing member", () => {
    const MISSING = "unknown, not Ready";

    it("is reclaimed on the others, and the plan names the pause", () => {
        const reading = withFaults(3, [MISSING, "full"]);
        assert.match(first(reading).next, /^etcd-cluster reclaim/);
        const { steps, risks, text } = planReclaim(reading);
        assert.deepEqual([steps.map((step) => step.member), risks], [[undefined, "db-2", "db-1"], ["outage"]]);
        assert.match(text.join(), /reads may stop.*leaves out db-0/);
    });

    it("needs fewer keys or that member first, once no history is left", () => {
        const { advice, next } = first(withFaults(3, [MISSING, "liveKeys"]));
        assert.match(`${advice} ${next}`, /member replace 0.* del --prefix PREFIX && etcd-cluster reclaim/);
    });

    it("needs a larger volume if it cannot be defragmented", () => {
        const reading = withFaults(3, [MISSING, "full"]);
        reading.state = { reclaimed: "900 1500000000" };
        assert.match(first(reading).next, /storageSize/);
    });

    it("waits for that member while writes still work", () => {
        const [, low] = advise(withFaults(3, [MISSING, "nearlyFull"]), [], NOW);
        assert.match(`${low!.id} ${low!.advice} ${low!.next}`, /^quota-low .*refused now.*member replace 0/);
    });
});

describe("a member that stays down", () => {
    const pending = (minutes: number) =>
        beside(
            downFor(minutes, {
                ...silent(2),
                execError: undefined,
                pod: { metadata: { uid: "pod" }, status: {} },
                claim: { metadata: { uid: "pvc" }, spec: { volumeName: "pv" } },
            }),
        );
    const warning = (reason: string, message: string, uid = "pod", minutes = 0) => ({
        involvedObject: { uid },
        reason,
        message,
        lastTimestamp: ago(minutes),
    });
    const MOUNT = 'failed for volume "pv" : path does not exist';

    it("is waited for only as long as usual", () => {
        assert.equal(first(pending(4)).id, "starting");
        const { problem, next } = first(pending(6));
        assert.match(`${problem} ${next}`, /lasted for 6 min.*cause is unknown.* restart 2/);
        const warnings = [warning("First", "a"), warning("VolumeResizeFailed", "b", "pvc")];
        assert.match(first(pending(6), warnings).problem, /newest warning is VolumeResizeFailed: b$/);
    });

    it("is not told to restart again if its new pod has never been Ready", () => {
        const reading = pending(6);
        reading.members[2]!.pod!.metadata!.creationTimestamp = ago(6);
        assert.match(first(reading).next, /member replace 2/);
        assert.match(first(reading, [warning("FailedAttachVolume", MOUNT)]).advice!, /^Fix what the warning names/);
    });

    it("is waited for while it makes progress", () => {
        const joining = (statusSeconds: number) =>
            beside(
                downFor(60, member(2, { hasQuorum: false, status: "joining\nreason-code: starting", statusSeconds })),
            );
        assert.deepEqual([first(joining(10)).id, first(joining(400)).id], ["starting", "member-stuck"]);
    });

    it("is replaced if its own volume does not mount", () => {
        const { problem, next } = first(pending(6), [warning("FailedMount", MOUNT)]);
        assert.match(`${problem} ${next}`, /6 min. FailedMount: .*path does not exist.* member replace 2/);
        assert.equal(first(pending(1), [warning("FailedMount", MOUNT)]).id, "starting");
        assert.match(first(pending(6), [warning("FailedMount", 'failed for volume "tls"')]).next, /restart 2/);
    });

    describe("because no node takes its pod", () => {
        const VOLUME = "2 node(s) didn't match PersistentVolume's node affinity";
        function unschedulable(message: string, claim?: object) {
            const reading = pending(1);
            const stuck = reading.members[2]!;
            stuck.pod!.status!.conditions = [
                { type: "PodScheduled", status: "False", reason: "Unschedulable", message },
            ];
            stuck.claim = claim ?? stuck.claim;
            return first(reading);
        }

        it("is replaced if its volume is the obstacle", () => {
            assert.match(unschedulable(VOLUME).next, /member replace 2/);
            assert.match(
                unschedulable("1 node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)").next,
                /member replace 2/,
            );
        });

        it("keeps its volume if a node is cordoned, or all are full", () => {
            const { advice, next } = unschedulable(`1 node(s) were unschedulable, ${VOLUME}`);
            assert.match(next, /^kubectl .* get nodes --field-selector=spec.unschedulable=true$/);
            assert.match(advice!, /gone for good.*member replace 2/);
            assert.match(unschedulable("3 Insufficient cpu").next, /describe nodes$/);
        });

        it("names the cordoned node if the PVC records it", () => {
            const annotations = { "volume.kubernetes.io/selected-node": "worker-2" };
            const claim = { metadata: { annotations }, spec: { volumeName: "pv" } };
            const { advice, next } = unschedulable(`1 node(s) were unschedulable, ${VOLUME}`, claim);
            assert.match(next, /^kubectl .* uncordon worker-2$/);
            assert.match(advice!, /administrator[^]*get nodes --field-selector/);
        });

        it("is not replaced again while its new PVC has no volume", () => {
            for (const message of [
                "1 node(s) were unschedulable",
                "pod has unbound immediate PersistentVolumeClaims",
            ]) {
                const { advice, next } = unschedulable(message, { metadata: { name: "new" } });
                assert.doesNotMatch(`${advice} ${next}`, /replace/);
                assert.match(next, /spec.unschedulable=true$|describe pvc new$/);
            }
        });
    });

    it("is not explained by what happened before", () => {
        const earlier = [warning("FailedMount", MOUNT, "an earlier pod"), warning("FailedMount", MOUNT, "pod", 30)];
        assert.match(first(pending(6), earlier).problem, /cause is unknown/);
        const stopped = downFor(
            1,
            member(2, {
                hasQuorum: false,
                metrics: undefined,
                wasUp: true,
                status: "member a2 is up\nreason-code: starting",
            }),
        );
        stopped.pod!.status!.containerStatuses![0]!.lastState = {
            terminated: { exitCode: 137, reason: "OOMKilled", finishedAt: ago(90) },
        };
        assert.equal(first(beside(stopped)).problem, "db-2: etcd has stopped answering reads");
    });

    it("is named for its hung disk, also once its container no longer answers", () => {
        const probe = warning("Unhealthy", "Readiness probe failed: it hangs\nreason-code: unready-disk\n", "pod-2");
        assert.equal(first(beside(silent(2)), [probe]).id, "disk-hung");
        assert.equal(first(beside({ ...silent(2), isReady: true, hasHungDisk: true })).id, "disk-hung");
    });

    it("is replaced before a serving member whose PVC is being deleted", () =>
        assert.match(first(withFaults(3, ["serving, PVC deleted", "unknown, not Ready"])).next, /member replace 1/));
});

describe("the doctor", () => {
    it("has a safety copy saved that no restore Job is backing up", () => {
        const members = [member(0, { safetyCopies: ["n"] })];
        assert.match(first(supported(members)).next, /^etcd-cluster snapshot save \S+\.db --safety-copy/);
        const objects = [{ kind: "Job", metadata: { name: "db-restore-now" } }];
        assert.equal(first(supported(members, { objects })), undefined);
    });

    it("names the templates that a sweep of unfinished Jobs has deleted, as a restore does", () => {
        const objects = ["ConfigMap", "CronJob"].map((kind) => ({ kind, metadata: { name: "db-backup" } }));
        const swept = supported([member(0)], { objects });
        const { problem, next } = first(swept);
        assert.match(problem, /do not exist: db-backup-list\.$/);
        assert.match(next, /^pulumi up --refresh/);
        assert.throws(() => checkRestore(swept, { given: "backup:latest", isFile: false }, {}), { why: problem, next });
        assert.equal(first(supported([reporting("wait-quorum", 0)], { objects })).next, next);
    });

    it("first keeps the volume of a member without a quorum whose PVC is being deleted", () => {
        const down = deleting(member(0, LEADERLESS), "claim");
        down.claim!.spec = { volumeName: "pv-0" };
        const { id, next } = first(supported([down]));
        assert.equal(id, "volume-at-risk");
        assert.match(next, /^kubectl .* patch persistentvolume pv-0 .* && kubectl .* delete pod db-0$/);
        assert.notEqual(first(supported([down, member(1), member(2)])).id, id);
        assert.notEqual(first(supported([deleting(down, "pod")])).id, id);
    });

    it("does not blame a client's certificate for a lost quorum", () => {
        const reading = withFaults(3, ["down, empty", "down, empty", "expiredClient"]);
        assert.match(first(reading).next, /^etcd-cluster recover/);
        reading.members[2]!.report!.certificateEnds = ago(1);
        assert.throws(() => planRecovery(reading, {}), /no recovery is needed/);
    });

    it("does not advise reclaim again within an hour after it has freed too little", () => {
        const after = (time: number) =>
            first({ ...withFaults(3, ["nearlyFull"]), state: { reclaimed: `${time} 1600000000` } }).next;
        assert.match(after(900), /quotaBackendBytes 3815Mi/);
        assert.match(after(-3000), /^etcd-cluster reclaim/);
    });

    it("notices a wrong root password while all pods are Ready", () =>
        assert.equal(first(withFaults(3, ["wrongPassword"])).id, "wrong-root-password"));

    it("reports a quorum on one node of several", () => {
        const { id, next } = first(withFaults(3, ["sharedNode"]));
        assert.match(`${id} ${next}`, /^quorum-on-one-node etcd-cluster member replace 2/);
        assert.equal(first(withFaults(3, [])), undefined);
    });
});

describe("an interrupted restore", () => {
    const interrupted = (state: ClusterState) => ({ ...withFaults(3, ["interruptedRestore"]), state });

    it("is continued by the name of its point", () => {
        const reading = interrupted({ "recovery-begun": REQUEST.request });
        assert.match(first(reading).next, /^etcd-cluster restore backup:p1 --context/);
        assert.ok(resumable(reading, "restore backup:p1", {}));
    });

    function killedAfterRestoring(purpose: string, members = [0, 1, 2].map((n) => member(n))): View {
        const reading = supported(members, { state: { recovered: REQUEST.request } });
        having("ConfigMap", "db-recovery-command", { data: { ...REQUEST, purpose, "valid-for": "7" } })(reading);
        return reading;
    }

    it("is continued after it has replaced the data, if its source always means the same data", () => {
        for (const source of ["backup:b1", "backup:2026-11-27T03:00:00Z", "backup:1234", "0a1b2c"]) {
            const reading = killedAfterRestoring(`restore ${source}`);
            assert.ok(resumable(reading, `restore ${source}`, {}), source);
            assert.equal(resumable(reading, "restore backup:another", {}), undefined);
            reading.members[0]!.report!.time = 86_400;
            assert.equal(resumable(reading, `restore ${source}`, {}), undefined);
        }
    });

    it("is continued by a source that moves on only until the members have rejoined", () => {
        for (const purpose of ["backup:latest", "backup:-600000"].map((each) => `restore ${each}`)) {
            assert.equal(resumable(killedAfterRestoring(purpose), purpose, {}), undefined);
            const rejoining = killedAfterRestoring(purpose, [member(0), reporting("starting", 1)]);
            rejoining.membership!.members.pop();
            assert.ok(resumable(rejoining, purpose, {}), purpose);
        }
    });

    it("is continued while the restored member starts, but not once that data is lost too", () => {
        const purpose = "restore backup:b1";
        const starting = reporting("starting", 0);
        starting.report!.generation = REQUEST.request;
        assert.ok(resumable(killedAfterRestoring(purpose, [starting]), purpose, {}));
        assert.equal(resumable(killedAfterRestoring(purpose, [KINDS["down, empty"](0)]), purpose, {}), undefined);
    });

    it("is cleaned up only by the same command, and only soon afterwards", () => {
        const reading = interrupted({ recovered: REQUEST.request });
        assert.ok(awaitsCleanup(reading, REQUEST.purpose));
        assert.equal(awaitsCleanup(reading, "restore backup:latest"), undefined);
        assert.equal(awaitsCleanup(interrupted({}), REQUEST.purpose), undefined);
        reading.members[0]!.report!.time = 86_400;
        assert.equal(awaitsCleanup(reading, REQUEST.purpose), undefined);
    });
});

describe("the size that reclaim has recorded", () => {
    it("does not count after a restore", () => {
        const next = (formed: string) =>
            first({ ...withFaults(3, ["nearlyFull"]), state: { formed, reclaimed: "900 1600000000 c1" } }).next;
        assert.match(next("c1"), /quotaBackendBytes/);
        assert.match(next("c2"), /^etcd-cluster reclaim/);
    });
});

describe("the value in the advice for a setting", () => {
    function next(code: string, change: (reading: View) => unknown = () => {}): string {
        const reading = beside(reporting(code, 2));
        const { spec } = reading.statefulSet!;
        spec!.volumeClaimTemplates = [{ spec: { resources: { requests: { storage: "5Gi" } } } }];
        Object.assign(spec!.template.spec!.containers[0]!, {
            image: "etcd:v3.7.5",
            resources: { limits: { memory: "4Gi" } },
        });
        change(reading);
        return first(reading).next;
    }

    it("is twice the size of a full volume, also after a resize", () => {
        assert.equal(next("crash-disk"), "pulumi config set storageSize 10Gi && pulumi up");
        const resize = ({ statefulSet }: View) =>
            (statefulSet!.metadata = { annotations: { "etcd-cluster/storage-size": "8Gi" } });
        assert.match(next("wait-volume-full", resize), /storageSize 16Gi /);
    });

    it("is twice the memory limit", () => assert.match(next("crash-memory"), /limits.memory 8Gi /));

    it("is a quota together with the volume that it needs", () =>
        assert.equal(
            next("starting", (reading) => CLUSTER_FAULTS.liveKeys(Object.assign(reading, { members: [member(0)] }))),
            "pulumi config set storageSize 8142Mi && pulumi config set quotaBackendBytes 3815Mi && pulumi up",
        ));

    it("is the version that the other members run", () => assert.match(next("crash-version"), /version 3.6.16 /));

    it("is a new confirmation", () => assert.match(next("held-rolled-back"), /acceptVolumes \d{8}T\d{6}Z /));

    it("is the member with the newest data", () =>
        assert.match(
            next("wait-recovery-without-data", ({ members }) => members[1]!.report!.metrics!.raftIndex++),
            /recoverFrom 1 /,
        ));

    it("is the file of a pending restore", () => {
        const data = { ...REQUEST, backup: "file-0a1b", file: "/my files/s.db", "valid-for": "7" };
        const pending = (reading: View) =>
            having("ConfigMap", "db-recovery-command", { data })(
                Object.assign(reading, { state: { "recovery-begun": data.request } }),
            );
        assert.match(next("starting", pending), /^etcd-cluster restore '\/my files\/s.db' /);
    });
});

describe("a StatefulSet that was scaled to 0", () => {
    function next(message: string, claimAges = [60, 60, 60]): string {
        const terminated = { exitCode: 0, message, finishedAt: ago(30) };
        const rollout = {
            kind: "Pod",
            metadata: { labels: { "job-name": "db-rollout" } },
            status: { containerStatuses: [{ name: "rollout", state: { terminated } }] },
        };
        const claims = claimAges.map((minutes, n) => ({
            kind: "PersistentVolumeClaim",
            metadata: { name: `datadir-db-${n}`, creationTimestamp: ago(minutes) },
        }));
        return first(supported([], { objects: [rollout, ...claims] })).next;
    }

    it("returns to the size of the last rollout, although a scale-down has kept the PVCs", () =>
        assert.match(next("text\nreason-code: rolled-out replicas=1\n"), /scale statefulset db --replicas=1$/));

    it("includes the members that kubectl has added since", () =>
        assert.match(next("text\nreason-code: rolled-out replicas=1\n", [60, 5, 5]), /--replicas=3$/));

    it("returns to the stack's size if no rollout has reported one", () =>
        assert.equal(next("the client users are up to date"), "pulumi up --refresh --target '**etcd:*:*Cluster**'"));
});
