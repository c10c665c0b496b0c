// What the commands say where a platform injects sidecars, removes protection, or grants only the role `view`.
import assert from "node:assert/strict";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl, Outcome } from "../../../cli/cluster/kubectl";
import { REQUEST } from "../../../cli/cluster/recovery-request";
import { diagnose } from "../../../cli/diagnosis/diagnose";
import { runBackup } from "../../../cli/features/backup/run";
import { doctor } from "../../../cli/features/doctor/command";
import { status } from "../../../cli/features/status/status";
import { RestoreProgress } from "../../../cli/recovery/restore-progress";
import { CONTRACT_VERSION } from "../../../components/etcd-cluster/for-cli";
import { member, OWN_VERSION, view } from "../../support/unit/cli-view";

const ok = (stdout: object | string): Outcome => ({
    status: 0,
    stdout: typeof stdout === "string" ? stdout : JSON.stringify(stdout),
    stderr: "",
});
const FORBIDDEN = { status: 1, stdout: "", stderr: "Error from server (Forbidden): that is forbidden" };

const clusterOf = (answer: (words: string) => Outcome): Cluster =>
    new Cluster("db", "infra", { run: async (args) => answer(args.join(" ")) } as Kubectl);

/** Runs a command with `-o json`, and returns its exit code and its document. */
async function outputOf(command: typeof status, cluster: Cluster) {
    const { write } = process.stdout;
    let text = "";
    Object.assign(process.stdout, { write: (part: string) => (text += part) });
    try {
        return [await command(cluster, { output: "json" }), JSON.parse(text)];
    } finally {
        Object.assign(process.stdout, { write });
    }
}

const OBJECTS = [
    {
        kind: "Pod",
        metadata: { name: "db-0", annotations: OWN_VERSION },
        spec: member(0).pod!.spec,
        status: { ...member(0).pod!.status, conditions: [{ type: "Ready", status: "True" }] },
    },
    {
        kind: "StatefulSet",
        metadata: { name: "db" },
        spec: { replicas: 1, template: { metadata: { annotations: OWN_VERSION }, spec: { containers: [] } } },
    },
    { kind: "ConfigMap", metadata: { name: "db-formation" }, data: {} },
];

describe("status with the role view", () => {
    it("shows what Kubernetes knows, names the permission, and confirms no quorum", async () => {
        const cluster = clusterOf((words) => (words.startsWith("exec") ? FORBIDDEN : ok({ items: OBJECTS })));
        const [code, { problem, pods, members, quorum }] = await outputOf(status, cluster);
        assert.match(problem, /pods\/exec.*only what Kubernetes knows/);
        assert.deepEqual([code, pods.ready, members[0].health, quorum], [1, 1, "unknown", "unknown"]);
    });
});

describe("protection that is gone", () => {
    const REPORT = `version ${CONTRACT_VERSION}\ntime 1000\nmetrics etcd_server_id{server_id="a0"} 1\nhasQuorum yes\nhasData yes`;
    const findings = async (protection: Outcome, ...more: object[]) => {
        const cluster = clusterOf((words) => {
            if (words.startsWith("exec")) {
                return ok(words.includes("report.sh") ? REPORT : "a0, started, db-0, p, c, false\n");
            }
            if (words.includes("poddisruptionbudgets")) {
                return protection;
            }
            return ok({ items: words.includes("statefulsets") ? [...OBJECTS, ...more] : [] });
        });
        return (await outputOf(doctor, cluster))[1].findings;
    };
    const [policy, budget] = ["NetworkPolicy", "PodDisruptionBudget"].map((kind) => ({
        kind,
        metadata: { name: "db" },
    }));

    it("is named with the update that restores it", async () => {
        const [{ id, problem, next }] = await findings(ok({ items: [] }));
        assert.equal(id, "protection-missing");
        assert.match(problem, /NetworkPolicy db .* PodDisruptionBudget db /);
        assert.match(next, /^pulumi up --refresh/);
        assert.doesNotMatch((await findings(ok({ items: [policy] })))[0].problem, /NetworkPolicy/);
    });

    it("is not reported if it exists, or cannot be read", async () => {
        assert.deepEqual(await findings(ok({ items: [policy, budget] })), []);
        assert.deepEqual(await findings(FORBIDDEN), []);
    });

    it("includes a suspended CronJob, also before it has missed a run", async () => {
        for (const name of ["db-backup", "db-defrag"]) {
            const cronJob = { kind: "CronJob", metadata: { name }, spec: { schedule: "@yearly", suspend: true } };
            const [{ id, next }] = await findings(FORBIDDEN, cronJob);
            assert.equal(id, "schedule-suspended");
            assert.match(next, new RegExp(`patch cronjob ${name} .*"suspend":false`));
        }
    });
});

describe("a Job with an injected sidecar that never ends", () => {
    const job = (name: string, container: string) => ({
        kind: "Job",
        metadata: { name, annotations: { [REQUEST]: "0 n backup-n.db" } },
        spec: { template: { spec: { containers: [{ name: container }] } } },
        status: { active: 1 },
    });
    const pod = (name: string, container: string, terminated: object) => ({
        kind: "Pod",
        metadata: { labels: { "job-name": name } },
        status: {
            phase: "Running",
            containerStatuses: [
                { name: container, state: { terminated: { finishedAt: new Date(0), ...terminated } } },
                { name: "proxy", state: { running: {} } },
            ],
        },
    });
    const backUp = (terminated: object) =>
        runBackup(
            clusterOf((words) =>
                ok(words.startsWith("get pods") ? { items: [pod("b", "publish", terminated)] } : job("b", "publish")),
            ),
        );

    it("ends backup now with the result of its own work", async function () {
        this.timeout(5000);
        assert.equal((await backUp({ exitCode: 0, message: "proven: db/c1/NAME" })).backup, "NAME");
        assert.match((await backUp({ exitCode: 1, message: "store: full" })).failure!, /container proxy/);
    });

    it("ends a restore that has failed with its cause", async () => {
        const pods = { items: [pod("db-restore-now", "place", { exitCode: 1, message: "place: no space" })] };
        const cluster = clusterOf((words) => ok(words.startsWith("get pods") ? pods : ""));
        const reading = view([member(0)], { cluster, objects: [job("db-restore-now", "place")] });
        const progress = new RestoreProgress({ request: "0 n backup-n.db", purpose: "restore backup:b" });
        await progress.read(reading);
        assert.equal(await progress.findObstacle(reading), "place: no space");
    });

    it("is named by the doctor, once the sidecar has had a minute to end", () => {
        const objects = [job("db-backup-1", "publish"), pod("db-backup-1", "publish", { exitCode: 0 })];
        const findings = (seconds: number) => diagnose(view([member(0)], { objects }), [], new Date(seconds * 1000));
        assert.deepEqual(findings(59), []);
        assert.match(findings(61)[0]!.problem, /Job db-backup-1 cannot end.* container proxy /);
    });

    it("is named by the doctor after pulumi up has ended the rollout for it, which deletes its pod", () => {
        const rollout = {
            kind: "Job",
            metadata: { name: "db-rollout", annotations: { "etcd-cluster/failure": "proxy keeps running" } },
            status: { conditions: [{ type: "Failed", status: "True" }] },
        };
        assert.match(diagnose(view([member(0)], { objects: [rollout] }), [])[0]!.problem, /proxy keeps running/);
    });
});
