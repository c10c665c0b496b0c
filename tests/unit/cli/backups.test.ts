// What the commands say about overdue backups, about a restore that cannot fit, and after a rollback.
import assert from "node:assert/strict";

import { readArchive } from "../../../cli/backups/archive-state";
import { diagnose } from "../../../cli/diagnosis/diagnose";
import { awaitNewVolume } from "../../../cli/features/backup/new-volume";
import { readOpenItems } from "../../../cli/features/doctor/checklist";
import { describe as describeStatus, buildStatus } from "../../../cli/features/status/status";
import { cluster, member, view } from "../../support/unit/cli-view";

const at = (time: string) => new Date(`2027-01-01T${time}Z`);

const checklist = async (reading: ReturnType<typeof view>) => {
    const withoutPolicy = Object.assign(Object.create(cluster), { get: async () => undefined });
    return (await readOpenItems({ ...reading, cluster: withoutPolicy })).join("\n");
};

describe("hourly backups, of which the newest was taken at 01:00", () => {
    const scheduled = (
        spec: object = {},
        others: object[] = [],
        data: object = { "proven-time": +at("01:00") / 1000 },
    ) => {
        const metadata = { name: "db-backup", creationTimestamp: at("00:30") };
        const cronJob = { kind: "CronJob", metadata, spec: { schedule: "@hourly", ...spec } };
        const results = { kind: "ConfigMap", metadata, data };
        return view([member(0)], { objects: [cronJob, results, ...others] });
    };
    const overdue = (time: string, ...args: Parameters<typeof scheduled>) => {
        const warning = { involvedObject: { name: "db-backup-29979480-x" }, metadata: {}, message: "no node" };
        return diagnose(scheduled(...args), [warning], at(time)).find(({ id }) => id === "backup-overdue");
    };
    const job = (time: string, conditions: object[] = []) => ({
        kind: "Job",
        metadata: {
            name: "run",
            creationTimestamp: at(time),
            ownerReferences: [{ kind: "CronJob", name: "db-backup" }],
        },
        status: { conditions },
    });
    const RUNNING = {
        kind: "Pod",
        metadata: { labels: { "job-name": "run" } },
        status: { initContainerStatuses: [{ name: "save", state: { running: {} } }] },
    };

    it("are overdue once the next run has had time to start, whatever the cause", () => {
        assert.equal(overdue("02:04"), undefined);
        assert.match(overdue("02:06")!.problem, /due 6 min ago\. No run has reported a result/);
        assert.match(overdue("02:06", {}, [job("02:00")])!.problem, /Job run has not finished: no node/);
        assert.match(overdue("01:06", {}, [], {})!.problem, /there is none/);
        assert.equal(overdue("07:59", { schedule: "0 9 * * *", timeZone: "Europe/Berlin" }), undefined);
        assert.ok(overdue("03:00", { schedule: "@every 90m" }));
    });

    it("are on time for an hour while that run works, unless one before it has failed", () => {
        assert.equal(overdue("02:59", {}, [job("02:00"), RUNNING]), undefined);
        assert.ok(overdue("03:01", {}, [job("02:00"), RUNNING]));
        assert.ok(overdue("03:01", {}, [job("02:00", [{ type: "Failed", status: "True" }]), job("03:00")]));
    });

    it("do not blame the CronJob's warning about a Job of backup now", () => {
        const warning = {
            involvedObject: { name: "db-backup" },
            metadata: {},
            reason: "UnexpectedJob",
            message: "Saw a job",
        };
        assert.match(diagnose(scheduled(), [warning], at("02:06")).at(-1)!.problem, /No run has reported a result\.$/);
    });

    it("name a suspended CronJob in doctor and in status", () => {
        assert.equal(overdue("01:59", { suspend: true }), undefined);
        assert.match(overdue("02:01", { suspend: true })!.next, /patch cronjob db-backup .*"suspend":false/);
        const text = describeStatus(buildStatus(scheduled({ suspend: true }), at("06:30")), cluster);
        assert.match(text, /Backups are overdue[^]*next backup: none, because the CronJob is suspended/);
    });
});

describe("after a rollback", () => {
    it("the checklist asks for a backup of the new cluster ID", async () => {
        const results = { kind: "ConfigMap", metadata: { name: "db-backup" }, data: { proven: "/backup/db/c1/b.db" } };
        const items = (formed: string) => checklist(view([member(0)], { objects: [results], state: { formed } }));
        assert.match(await items("c2"), /before a recovery or restore.*etcd-cluster backup now/);
        assert.doesNotMatch(await items("c1"), /backup now/);
    });
});

describe("an archiver that does not run", () => {
    async function findingWith(deployment: () => Promise<object>) {
        const metadata = { name: cluster.names.replayTemplate, annotations: { "etcd-cluster/continuous": "yes" } };
        const objects = [{ kind: "Job", metadata }];
        const reading = view([member(0)], {
            objects,
            cluster: Object.assign(Object.create(cluster), { get: deployment }),
        });
        return diagnose({ ...reading, archive: await readArchive(reading) }, []).find(
            ({ id }) => id === "archiver-down",
        )!;
    }

    it("is scaled up again if it was scaled to 0", async () => {
        const { problem, next } = await findingWith(async () => ({ spec: { replicas: 0 } }));
        assert.equal(problem, "Continuous backups have stopped: the Deployment db-archiver is scaled to 0.");
        assert.equal(next, cluster.kubectlCommand("scale deployment db-archiver --replicas=1"));
    });

    it("is described otherwise, also if the Deployment cannot be read", async () => {
        assert.match((await findingWith(async () => ({ spec: { replicas: 1 } }))).next, / describe /);
        assert.match((await findingWith(() => Promise.reject(new Error("forbidden")))).next, / describe /);
    });
});

describe("a backup to a new volume", () => {
    it("waits only while a Job is making the volume writable", async () => {
        const unread = async (...jobs: (object | undefined)[]) => {
            await awaitNewVolume(Object.assign(Object.create(cluster), { get: async () => jobs.shift() }));
            return jobs.length;
        };
        assert.equal(await unread({ spec: { suspend: false } }, { spec: { suspend: true } }, {}), 1);
        assert.equal(await unread(undefined, {}), 1);
    });
});
