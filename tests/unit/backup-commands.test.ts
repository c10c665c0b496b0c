// What `etcd-cluster backup now` and `etcd-cluster status` print about backups.
import assert from "node:assert/strict";

import type { V1Pod } from "@kubernetes/client-node";

import { describeResults } from "../../cli/backups/results";
import { describeBackupProgress, runBackup } from "../../cli/features/backup/run";
import { Cluster } from "../../cli/cluster/cluster";
import type { Kubectl } from "../../cli/cluster/kubectl";
import { buildStatus, describe as describeStatus } from "../../cli/features/status/status";
import { member, view } from "../support/unit/cli-view";

const clusterWith = (run?: Kubectl["run"]) => new Cluster("db", "infra", { run } as Kubectl);
const at = (second: number) => new Date(Date.UTC(2026, 0, 1) + second * 1000).toISOString();
const ended = (name: string, seconds: number, exitCode = 0, message = "") => ({
    name,
    state: { terminated: { exitCode, startedAt: at(0), finishedAt: at(seconds), message } },
});
const running = (name: string) => ({ name, state: { running: { startedAt: at(0) } } });
const waiting = (name: string, reason: string, message?: string) => ({ name, state: { waiting: { reason, message } } });
const pod = (...all: object[]) =>
    ({ status: { initContainerStatuses: all.slice(0, -1), containerStatuses: all.slice(-1) } }) as V1Pod;

describe("etcd-cluster backup now", () => {
    it("reports when each step starts and ends, except those that install tools", () => {
        const lines = describeBackupProgress([
            pod(
                ended("toolbox", 1),
                ended("save", 2),
                running("copy"),
                waiting("verify", "PodInitializing"),
                waiting("publish", "PodInitializing"),
            ),
        ]);
        assert.deepEqual(lines, [
            "save: takes a snapshot from a follower",
            "save: 2 s",
            "copy: uploads it, and reads it back",
        ]);
    });

    it("reports the verified backup, and why a step fails in each attempt", () => {
        const second = pod(running("save"), waiting("publish", "PodInitializing"));
        const first = pod(ended("save", 3, 1, "login: wrong password"), waiting("publish", "PodInitializing"));
        assert.deepEqual(describeBackupProgress([first, second]), [
            "save: takes a snapshot from a follower",
            "save FAILED after 3 s: login: wrong password",
            "attempt 2: save: takes a snapshot from a follower",
        ]);
        const done = pod(ended("publish", 1, 0, "proven: store:a/b.db.gz.enc\n"));
        assert.equal(describeBackupProgress([done]).at(-1), "publish: 1 s; proven: store:a/b.db.gz.enc");
    });

    it("returns the name of the backup that its own Job has verified", async () => {
        const pods = [pod(ended("publish", 1, 0, "proven: store:a/db/c1/20270101T000000Z-7-u.db.gz\n"))];
        const job = { status: { conditions: [{ type: "Complete", status: "True" }] } };
        const cluster = clusterWith(async (args) => ({
            status: 0,
            stdout: JSON.stringify(args.includes("job") ? job : { items: args.includes("pods") ? pods : [] }),
            stderr: "",
        }));
        assert.equal((await runBackup(cluster)).backup, "20270101T000000Z-7-u.db.gz");
    });

    it("tells a CronJob that does not exist yet from backups that are not enabled", async () => {
        const run = (existing: string) =>
            runBackup(
                clusterWith(async (args) => ({
                    status: args.includes(existing) ? 0 : 1,
                    stdout: "",
                    stderr: "(NotFound)",
                })),
            );
        await assert.rejects(run("configmap"), /backups are not scheduled: .* check of the store .* Run pulumi up/);
        await assert.rejects(run("nothing"), /backups are not enabled for this cluster/);
    });
});

describe("etcd-cluster status", () => {
    const now = 1_000_000;
    const verified = {
        proven: "b.db.gz.enc",
        "proven-time": String(now - 7300),
        "proven-size": "1500000",
        "proven-revision": "7",
    };
    const linesOf = (results?: Record<string, string>) => describeResults(results, now * 1000).split("\n");

    it("shows the newest verified backup and its age, or that there is none", () => {
        assert.deepEqual(linesOf(verified), [
            "newest verified backup: b.db.gz.enc, revision 7, 1.5MB, taken and last seen in the store 2 h ago",
        ]);
        assert.match(linesOf({})[0]!, /none yet; etcd-cluster backup now/);
        assert.match(linesOf()[0]!, /not enabled/);
    });

    it("says if that backup is in another store than the one that backup list reads", () => {
        const statusWith = (destination: string) => {
            const containers = [{ env: [{ name: "DESTINATION", value: destination }] }];
            const objects = [
                {
                    kind: "ConfigMap",
                    metadata: { name: "db-backup" },
                    data: { ...verified, proven: "store:b/old/db/c1/b.db" },
                },
                { kind: "Job", metadata: { name: "db-backup-list" }, spec: { template: { spec: { containers } } } },
            ];
            return describeStatus(buildStatus(view([member(0)], { objects })), clusterWith());
        };
        assert.doesNotMatch(statusWith("store:b/old"), /previous store/);
        assert.match(statusWith("store:b"), /that backup is in a previous store/);
    });

    it("names the cluster, its namespace and its context", () => {
        const reading = view([member(0)]);
        const status = buildStatus(reading);
        assert.deepEqual([status.cluster, status.namespace], ["db", "infra"]);
        assert.match(describeStatus(status, reading.cluster), /^cluster: db in namespace infra/m);
    });

    it("explains why enabled backups have no next run", () => {
        const last = (more: object) =>
            describeStatus(
                {
                    cluster: "db",
                    namespace: "infra",
                    members: [],
                    alarms: [],
                    pods: { wanted: 3, ready: 3, outdated: 0 },
                    ...more,
                },
                clusterWith(),
                0,
            )
                .split("\n")
                .at(-1)!;
        assert.match(last({ backups: {} }), /^next backup: not scheduled: .* Run pulumi up to see why$/);
        assert.match(last({ backups: {}, nextBackup: new Date(60_000) }), /^next backup: in 60 s$/);
        assert.match(last({}), /^backups: not enabled/);
    });

    it("shows a failure only if it is newer than that backup", () => {
        const failed = (ago: number) =>
            linesOf({ ...verified, failed: "upload: full", "failed-time": String(now - ago) });
        assert.deepEqual(failed(90).slice(1), ["the last backup failed 90 s ago: upload: full"]);
        assert.equal(failed(8000).length, 1);
    });
});
