// backup/gate.sh with a stubbed API server: which changes wait for a backup, and what happens when it fails. Also backup/serve.sh.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const JOB = "set-before-change";
const IMAGE = "etcd:v3.6.16";

interface Cluster {
    /** The live StatefulSet's replicas; 0 if it does not exist. */
    replicas?: number;
    image?: string;
    /** status.readyReplicas, which Kubernetes omits when it is zero. */
    ready?: string;
}

/** The state of the backup Job and its pods at one poll. The last entry repeats. */
interface Poll {
    failed?: number;
    succeeded?: number;
    /** Defaults to true at the first poll only. */
    suspended?: boolean;
    results?: Record<string, string>;
    events?: string;
}

/** Runs the gate. Returns its status, its output and the patches that it sent. */
function gate(
    { replicas = 3, image = IMAGE, ready = "" }: Cluster,
    env: Record<string, string> = {},
    polls: Poll[] = [],
) {
    const shell = new Shell(["backup/gate"]).with({
        ...{ BACKUP_JOB: JOB, RESULTS_NAME: "set-backup", BEFORE_CHANGE: "require", JOB_NAME: "gate", JOB_UID: "g" },
        ...{ DESIRED_REPLICAS: "3", DESIRED_IMAGE: IMAGE, ...env },
    });
    polls.forEach(({ failed = "", succeeded = "", suspended, results = {}, events = "" }, index) => {
        shell.has(`data/job-${index}`, `uid f${failed} c${succeeded} s${suspended ?? index === 0}`);
        const lines = Object.entries(results).map(([key, value]) => `${key} ${value}`);
        shell.has(`data/results-${index}`, lines.join("\n"));
        shell.has(`data/events-${index}`, events);
    });
    const { status, out, said } = shell.run(`
        TERMINATION_LOG=$STATE_DIR/verdict
        # Each poll takes ten seconds of this clock.
        echo 0 >"$DATA_ROOT/poll"; echo 1000 >"$DATA_ROOT/clock"
        clock_read() { NOW=$(cat "$DATA_ROOT/clock"); }
        sleep() { echo $(($(clock_now) + 10)) >"$DATA_ROOT/clock"; }
        poll() { cat "$DATA_ROOT/$1-$(cat "$DATA_ROOT/poll")"; }
        kube_read_statefulset() {
            if [ ${replicas} = 0 ]; then KUBE_ERROR='Error from server (NotFound): no such thing'; return 1; fi
            STS_REPLICAS=${replicas}
        }
        observe_events() { poll events >"$STATE_DIR/events"; file_write "$STATE_DIR/events-before" 5; }
        event_emit() { echo "event $1 $2 $3"; }
        kube() {
            case "$1 $2" in
                'get statefulset') if [ "$5${ready}" = 'jsonpath={.status.readyReplicas}unknown' ]; then return 1; fi; if [ "$5" = 'jsonpath={.status.readyReplicas}' ]; then echo ${ready}; else echo ${image}; fi ;;
                'get job') poll job ;;
                'get configmap')
                    poll results
                    local next=$(($(cat "$DATA_ROOT/poll") + 1))
                    if [ -e "$DATA_ROOT/job-$next" ]; then echo "$next" >"$DATA_ROOT/poll"; fi
                    ;;
                patch*) echo "patch $3 $7 $6" >&2 ;;
            esac
        }
        main`);
    const patches = said.split("\n").filter((line) => line.startsWith("patch "));
    return { status, out, said, patches, verdict: shell.file("state/verdict") };
}

const RESUMED = `patch ${JOB} `;
const verified: Poll = { succeeded: 1, results: { running: "uid publish", proven: "b.db", "proven-run": "uid" } };
const failing = (failed: number, why: string): Poll => ({
    failed,
    results: { running: "uid copy", failed: why, "failed-run": "uid", proven: "old.db", "proven-run": "before" },
});

describe("the backup before a change", () => {
    it("is skipped for a new cluster, a scale-up, and changes that keep the replicas and the image", () => {
        for (const [cluster, env] of [
            [{ replicas: 0 }, {}],
            [{ replicas: 3 }, { DESIRED_REPLICAS: "5" }],
            [{ replicas: 3 }, {}],
        ] as const) {
            const { status, patches, verdict, said } = gate(cluster, env);
            assert.equal(status, 0, said);
            assert.deepEqual(patches, []);
            assert.equal(verdict, "this change needs no backup");
        }
    });

    it("is awaited before a scale-down or an image change, and its Job is suspended again afterwards", () => {
        for (const [cluster, why] of [
            [{ replicas: 5 }, "2 of 5 members will be removed"],
            [{ image: "etcd:v3.5.33" }, `the members will run ${IMAGE} instead of etcd:v3.5.33`],
        ] as const) {
            const started = { results: { running: "uid save" } };
            const { status, patches, verdict, said, out } = gate(cluster, {}, [
                {},
                started,
                started,
                started,
                verified,
            ]);
            assert.equal(status, 0, said);
            assert.match(said, new RegExp(`taking a backup first because ${why}`));
            assert.deepEqual(
                patches.filter((line) => line.startsWith(RESUMED)).map((line) => /"suspend":(\w+)/.exec(line)?.[1]),
                ["false", "true"],
            );
            assert.equal(verdict, "backup b.db is verified; the change can proceed");
            assert.ok(
                out.some((line) => /^event Warning Waiting the backup before this change is at step save/.test(line)),
            );
        }
    });

    it("is awaited before a storage migration, unless the cluster is new", () => {
        const env = { STORAGE_MIGRATION: "1Gi@fast" };
        const { verdict, said } = gate({}, env, [{}, verified]);
        assert.match(said, /taking a backup first because the members will move to volumes of 1Gi@fast/);
        assert.equal(verdict, "backup b.db is verified; the change can proceed");
        assert.equal(gate({ replicas: 0 }, env).verdict, "this change needs no backup");
    });

    it("blocks a storage migration without a quorum, because the volumes would be replaced once it returns", () => {
        const polls = [{}, failing(1, "no-source: none serves"), failing(2, "no-source: none serves")];
        assert.equal(gate({ image: "etcd:old" }, {}, polls).status, 0);
        assert.equal(gate({}, { STORAGE_MIGRATION: "1Gi@fast" }, polls).status, 1);
    });

    it("blocks the change with a reason and a remedy after two failures, or only warns with `try`", () => {
        const polls = [{}, failing(1, "upload: full"), failing(2, "upload: full")];
        const blocked = gate({ replicas: 5 }, {}, polls);
        assert.equal(blocked.status, 1, blocked.said);
        assert.match(blocked.verdict!, /^no member was changed: .*: upload: full\. Fix that.* try$/);
        assert.match(blocked.patches.at(-1)!, /"suspend":true/);
        assert.ok(blocked.out.some((line) => line.startsWith("event Warning Failed no member was changed")));

        const tried = gate({ replicas: 5 }, { BEFORE_CHANGE: "try" }, polls);
        assert.equal(tried.status, 0, tried.said);
        assert.ok(
            tried.out.some((line) => /^event Warning Unprotected no backup was taken .*: upload: full/.test(line)),
        );
    });

    it("is allowed to finish once it is verified, and counts even if retention then fails", () => {
        const recorded = { results: { ...verified.results, running: "uid publish" } };
        const { said, out } = gate({ replicas: 5 }, {}, [{}, recorded, recorded, recorded, verified]);
        assert.ok(
            out.some((line) => /^event Warning Waiting .*at step publish/.test(line)),
            said,
        );
        const { status, verdict } = gate({ replicas: 5 }, {}, [{}, { ...recorded, failed: 1 }]);
        assert.deepEqual([status, verdict], [0, "backup b.db is verified; the change can proceed"]);
    });

    it("counts only the failures of this change", () => {
        const { status, said } = gate({ replicas: 5 }, {}, [
            { failed: 4 },
            failing(5, "upload: full"),
            { ...verified, failed: 5 },
        ]);
        assert.equal(status, 0, said);
    });

    it("is skipped with a warning when there is no quorum", () => {
        const polls = [
            {},
            failing(1, "no-source: no member is serving"),
            failing(2, "no-source: no member is serving"),
        ];
        const { status, out, said } = gate({ image: "etcd:v3.5.33" }, {}, polls);
        assert.equal(status, 0, said);
        assert.equal(gate({ replicas: 5 }, {}, polls).status, 1, "a scale-down would make a lost quorum worse");
        assert.ok(
            out.some((line) =>
                /^event Warning Unprotected .*has no quorum.*proceeds, since it may be the fix/.test(line),
            ),
        );
    });

    it("is not skipped when the members are Ready and only the backup pod cannot reach them", () => {
        const polls = [
            {},
            failing(1, "no-source: no member is serving"),
            failing(2, "no-source: no member is serving"),
        ];
        const upgrade = (ready: string) =>
            gate({ replicas: 5, ready, image: "etcd:v3.5.33" }, { DESIRED_REPLICAS: "5" }, polls);
        assert.equal(upgrade("2").status, 0);
        assert.equal(upgrade("unknown").status, 1, "an unreachable API server is no evidence of a lost quorum");
        const { status, verdict } = upgrade("3");
        assert.equal(status, 1);
        assert.match(verdict!, /no-source: no member is serving/);
    });

    it("names the image that its pod cannot pull", () => {
        const events = `7 Pod ${JOB}-x u Failed "Failed to pull image etcd:v9"\n8 Pod ${JOB}-x u Failed "Error: ImagePullBackOff"`;
        assert.match(gate({ replicas: 5 }, {}, [{}, { events }]).verdict!, /180 s: Failed to pull image etcd:v9/);
    });

    it("times out with the Kubernetes event when its pod cannot start", () => {
        const events = `7 Pod ${JOB}-x u FailedMount "secret \\"store\\" not found"`;
        const { status, verdict, said } = gate({ replicas: 5 }, {}, [{}, { events }]);
        assert.equal(status, 1, said);
        assert.match(verdict!, /the backup pod did not start within 180 s: secret "store" not found\. Fix that/);
        const again = gate({ replicas: 5 }, {}, [{ failed: 4 }]);
        assert.match(
            again.verdict!,
            /the backup pod did not start within 780 s/,
            "Kubernetes backs off after failures",
        );
    });

    it("survives a recreated gate during a long step", () => {
        const long = { suspended: false, results: { running: "uid copy" } };
        const polls = [...Array<Poll>(30).fill(long), verified];
        const { status, patches, said } = gate({ replicas: 5 }, {}, polls);
        assert.equal(status, 0, said);
        const clearsStep = (lines: string[]) => lines.some((line) => line.includes('"running":""'));
        assert.deepEqual(
            [clearsStep(patches), clearsStep(gate({ replicas: 5 }, {}, [{}, verified]).patches)],
            [false, true],
        );
    });

    it("is still awaited when another backup overwrites its progress", () => {
        const own = { results: { running: "uid copy" } };
        const polls = [{}, own, ...Array<Poll>(30).fill({ results: { running: "another save" } }), verified];
        const { status, out, said } = gate({ replicas: 5 }, {}, polls);
        assert.equal(status, 0, said);
        assert.ok(out.some((line) => /^event Warning Waiting .* and so is another backup/.test(line)));
    });
});

describe("the backup metrics", () => {
    const served = (results: Record<string, string>) => {
        const shell = new Shell(["backup/serve"]).with({ SCHEDULE_SECONDS: "3600", STARTED: "5" });
        Object.entries(results).forEach(([key, value]) => shell.has(`data/results/${key}`, value));
        const { out, status, said } = shell.run(`RESULTS_DIR=$DATA_ROOT/results; REQUEST_METHOD=GET; main`);
        assert.equal(status, 0, said);
        const values = out.filter((line) => /^\w+\{/.test(line));
        values.forEach((line) => assert.match(line, /^\w+\{namespace="default",cluster="set"[^}]*\} \S+$/));
        return Object.fromEntries(values.map((line) => [/^\w+/.exec(line)![0], line.split(" ").at(-1)]));
    };

    it("show that a cluster has no backup", () => {
        assert.deepEqual(served({}), {
            etcd_backup_last_success_timestamp_seconds: "0",
            etcd_backup_last_failure_timestamp_seconds: "0",
            etcd_backup_schedule_seconds: "3600",
            process_start_time_seconds: "5",
        });
    });

    it("reflect the latest results", () => {
        const results = {
            "proven-time": "100",
            "proven-size": "9",
            "proven-revision": "7",
            "failed-time": "50",
            failed: "upload: full",
        };
        const values = served(results);
        assert.equal(values.etcd_backup_last_success_timestamp_seconds, "100");
        assert.equal(values.etcd_backup_last_failure_timestamp_seconds, "50");
        assert.deepEqual([values.etcd_backup_size_bytes, values.etcd_backup_revision], ["9", "7"]);
        assert.equal(values.etcd_backup_last_failure_info, "1");
    });
});
