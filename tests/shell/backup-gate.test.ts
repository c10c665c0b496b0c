// The backup before a change: which change waits for one, and what becomes of the change when there is none. The shipped functions, with an
// API server that is made up.
import assert from "assert";

import { Shell } from "../support/shell/functions";

const JOB = "set-before-change";
const IMAGE = "etcd:v3.6.16";

interface Cluster {
    /** Of the StatefulSet as it is; 0: there is none. */
    replicas?: number;
    image?: string;
    /** Pods that are Ready; none of them says nothing, as Kubernetes has it. */
    ready?: string;
}

/** What the backup's Job and its pods do: one entry for each look, the last one for all that come after. */
interface Look {
    failed?: number;
    succeeded?: number;
    /** Whether it does not run yet. */
    suspended?: boolean;
    results?: Record<string, string>;
    events?: string;
}

/** Runs the gate; gives how it ended, what it said, and what it changed in the API server. */
function gate(
    { replicas = 3, image = IMAGE, ready = "" }: Cluster,
    env: Record<string, string> = {},
    looks: Look[] = [],
) {
    const shell = new Shell(["backup/gate"]).with({
        ...{ BACKUP_JOB: JOB, RESULTS_NAME: "set-backup", BEFORE_CHANGE: "require", JOB_NAME: "gate", JOB_UID: "g" },
        ...{ WANTED_REPLICAS: "3", WANTED_IMAGE: IMAGE, ...env },
    });
    looks.forEach(({ failed = "", succeeded = "", suspended, results = {}, events = "" }, index) => {
        shell.has(`data/job-${index}`, `uid f${failed} c${succeeded} s${suspended ?? index === 0}`);
        const lines = Object.entries(results).map(([key, value]) => `${key} ${value}`);
        shell.has(`data/results-${index}`, lines.join("\n"));
        shell.has(`data/events-${index}`, events);
    });
    const { status, out, said } = shell.run(`
        VERDICT=$STATE_DIR/verdict
        # Each look takes ten seconds of this clock.
        echo 0 >"$DATA_ROOT/look"; echo 1000 >"$DATA_ROOT/clock"
        clock_read() { NOW=$(cat "$DATA_ROOT/clock"); }
        sleep() { echo $(($(clock_now) + 10)) >"$DATA_ROOT/clock"; }
        look() { cat "$DATA_ROOT/$1-$(cat "$DATA_ROOT/look")"; }
        kube_read_statefulset() {
            if [ ${replicas} = 0 ]; then KUBE_ERROR='Error from server (NotFound): no such thing'; return 1; fi
            STS_REPLICAS=${replicas}
        }
        observe_events() { look events >"$STATE_DIR/events"; file_write "$STATE_DIR/events-before" 5; }
        event_emit() { echo "say $1 $2 $3"; }
        kube() {
            case "$1 $2" in
                'get statefulset') if [ "$5${ready}" = 'jsonpath={.status.readyReplicas}unknown' ]; then return 1; fi; if [ "$5" = 'jsonpath={.status.readyReplicas}' ]; then echo ${ready}; else echo ${image}; fi ;;
                'get job') look job ;;
                'get configmap')
                    look results
                    local next=$(($(cat "$DATA_ROOT/look") + 1))
                    if [ -e "$DATA_ROOT/job-$next" ]; then echo "$next" >"$DATA_ROOT/look"; fi
                    ;;
                patch*) echo "patch $3 $7 $6" >&2 ;;
            esac
        }
        main`);
    const patches = said.split("\n").filter((line) => line.startsWith("patch "));
    return { status, out, said, patches, verdict: shell.file("state/verdict") };
}

const RESUMED = `patch ${JOB} `;
const proven: Look = { succeeded: 1, results: { running: "uid publish", proven: "b.db", "proven-run": "uid" } };
const failing = (failed: number, why: string): Look => ({
    failed,
    results: { running: "uid copy", failed: why, "failed-run": "uid", proven: "old.db", "proven-run": "before" },
});

describe("the backup before a change", () => {
    it("is none for a first start, for more members, and for what changes neither members nor their image", () => {
        for (const [cluster, env] of [
            [{ replicas: 0 }, {}],
            [{ replicas: 3 }, { WANTED_REPLICAS: "5" }],
            [{ replicas: 3 }, {}],
        ] as const) {
            const { status, patches, verdict, said } = gate(cluster, env);
            assert.equal(status, 0, said);
            assert.deepEqual(patches, []);
            assert.equal(verdict, "this change needs no backup first");
        }
    });

    it("is made, and awaited, when members leave or run another image; its Job is as it was in the end", () => {
        for (const [cluster, why] of [
            [{ replicas: 5 }, "2 of 5 members are to leave"],
            [{ image: "etcd:v3.5.33" }, `members are to run ${IMAGE} instead of etcd:v3.5.33`],
        ] as const) {
            const begun = { results: { running: "uid save" } };
            const { status, patches, verdict, said, out } = gate(cluster, {}, [{}, begun, begun, begun, proven]);
            assert.equal(status, 0, said);
            assert.match(said, new RegExp(`a backup is made first, for ${why}`));
            assert.deepEqual(
                patches.filter((line) => line.startsWith(RESUMED)).map((line) => /"suspend":(\w+)/.exec(line)?.[1]),
                ["false", "true"],
            );
            assert.equal(verdict, "backup b.db is proven; the change may go on");
            assert.ok(
                out.some((line) =>
                    /^say Warning Waiting a backup is made before this change, and is at the step save/.test(line),
                ),
            );
        }
    });

    it("that fails twice keeps the change back, and says why and what to do; with `try` it goes on, loudly", () => {
        const looks = [{}, failing(1, "upload: full"), failing(2, "upload: full")];
        const held = gate({ replicas: 5 }, {}, looks);
        assert.equal(held.status, 1, held.said);
        assert.match(
            held.verdict!,
            /^nothing was changed, and no member was touched: .*: upload: full\. Mend that.* try$/,
        );
        assert.match(held.patches.at(-1)!, /"suspend":true/);
        assert.ok(held.out.some((line) => line.startsWith("say Warning Failed nothing was changed")));

        const tried = gate({ replicas: 5 }, { BEFORE_CHANGE: "try" }, looks);
        assert.equal(tried.status, 0, tried.said);
        assert.ok(tried.out.some((line) => /^say Warning Unprotected no backup was made .*: upload: full/.test(line)));
    });

    it("is left to end by itself once it is proven, and counts also when old ones could not be deleted then", () => {
        const noted = { results: { ...proven.results, running: "uid publish" } };
        const { said, out } = gate({ replicas: 5 }, {}, [{}, noted, noted, noted, proven]);
        assert.ok(
            out.some((line) => /^say Warning Waiting .*at the step publish/.test(line)),
            said,
        );
        const { status, verdict } = gate({ replicas: 5 }, {}, [{}, { ...noted, failed: 1 }]);
        assert.deepEqual([status, verdict], [0, "backup b.db is proven; the change may go on"]);
    });

    it("counts the failures of this change alone", () => {
        const { status, said } = gate({ replicas: 5 }, {}, [
            { failed: 4 },
            failing(5, "upload: full"),
            { ...proven, failed: 5 },
        ]);
        assert.equal(status, 0, said);
    });

    it("is left out, loudly, without a quorum", () => {
        const looks = [{}, failing(1, "no-source: nobody serves"), failing(2, "no-source: nobody serves")];
        const { status, out, said } = gate({ image: "etcd:v3.5.33" }, {}, looks);
        assert.equal(status, 0, said);
        assert.equal(gate({ replicas: 5 }, {}, looks).status, 1, "members that leave then make it worse");
        assert.ok(
            out.some((line) =>
                /^say Warning Unprotected .*without a quorum.*goes on, as it may be the cure/.test(line),
            ),
        );
    });

    it("is not left out when members are Ready, and only the backup's pod does not reach them", () => {
        const looks = [{}, failing(1, "no-source: nobody serves"), failing(2, "no-source: nobody serves")];
        const upgrade = (ready: string) =>
            gate({ replicas: 5, ready, image: "etcd:v3.5.33" }, { WANTED_REPLICAS: "5" }, looks);
        assert.equal(upgrade("2").status, 0);
        assert.equal(upgrade("unknown").status, 1, "an API server that is away says nothing");
        const { status, verdict } = upgrade("3");
        assert.equal(status, 1);
        assert.match(verdict!, /no-source: nobody serves/);
    });

    it("whose pod cannot begin ends in time, with what Kubernetes says of it", () => {
        const events = `7 Pod ${JOB}-x u FailedMount "secret \\"store\\" not found"`;
        const { status, verdict, said } = gate({ replicas: 5 }, {}, [{}, { events }]);
        assert.equal(status, 1, said);
        assert.match(verdict!, /its pod has not begun within 180 s: secret "store" not found\. Mend that/);
        const again = gate({ replicas: 5 }, {}, [{ failed: 4 }]);
        assert.match(again.verdict!, /its pod has not begun within 780 s/, "Kubernetes takes its time after failures");
    });

    it("is not ended because the gate was made anew while it is at a long step", () => {
        const long = { suspended: false, results: { running: "uid copy" } };
        const looks = [...Array<Look>(30).fill(long), proven];
        const { status, patches, said } = gate({ replicas: 5 }, {}, looks);
        assert.equal(status, 0, said);
        const forgotten = (lines: string[]) => lines.some((line) => line.includes('"running":""'));
        assert.deepEqual(
            [forgotten(patches), forgotten(gate({ replicas: 5 }, {}, [{}, proven]).patches)],
            [false, true],
        );
    });

    it("goes on when another one begins beside it, of which the cluster hears instead", () => {
        const ours = { results: { running: "uid copy" } };
        const looks = [{}, ours, ...Array<Look>(30).fill({ results: { running: "another save" } }), proven];
        const { status, out, said } = gate({ replicas: 5 }, {}, looks);
        assert.equal(status, 0, said);
        assert.ok(out.some((line) => /^say Warning Waiting .* and another one beside it/.test(line)));
    });
});

describe("the metrics of backups", () => {
    const served = (results: Record<string, string>) => {
        const shell = new Shell(["backup/serve"]).with({ SCHEDULE_SECONDS: "3600", STARTED: "5" });
        Object.entries(results).forEach(([key, value]) => shell.has(`data/results/${key}`, value));
        const { out, status, said } = shell.run(`RESULTS_DIR=$DATA_ROOT/results; REQUEST_METHOD=GET; main`);
        assert.equal(status, 0, said);
        const values = out.filter((line) => /^\w+\{/.test(line));
        values.forEach((line) => assert.match(line, /^\w+\{namespace="default",cluster="set"[^}]*\} \S+$/));
        return Object.fromEntries(values.map((line) => [/^\w+/.exec(line)![0], line.split(" ").at(-1)]));
    };

    it("say of a cluster without any backup that it has none", () => {
        assert.deepEqual(served({}), {
            etcd_backup_last_success_timestamp_seconds: "0",
            etcd_backup_last_failure_timestamp_seconds: "0",
            etcd_backup_schedule_seconds: "3600",
            process_start_time_seconds: "5",
        });
    });

    it("are the last results", () => {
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
