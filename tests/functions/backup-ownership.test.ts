// How a new backup.volume becomes writable: backup/lib/ownership.sh, its callers, and backup/own-volume.sh.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { CONTENT, COPY, SAVED, step } from "../support/shell/backup-step";

const FORBIDDEN = "KUBE_ERROR=forbidden; return 1";
const patch = (suspend: boolean) =>
    `patch job volume --field-manager=etcd-pods --type=merge -p ${JSON.stringify({ spec: { suspend } })}`;

for (const [script, outcome] of [
    ["backup/check", [0, patch(false)]],
    [
        "backup/copy",
        [
            1,
            patch(false),
            "new-volume: the volume is new and not writable yet. Job volume is fixing that, so a later attempt should succeed",
        ],
    ],
] as const) {
    describe(`${script}.sh with a volume`, () => {
        /** `denied` lists the permission tests that fail. They are stubbed, because root passes all of them. */
        function run({
            denied = "-w",
            entries = [] as string[],
            job = "volume",
            kube = ":",
            becomesWritable = false,
            isSuspended = true,
        }) {
            const shell = step(script, SAVED).has("work/snapshot.db", CONTENT);
            const volume = path.join(shell.folder, "volume");
            ["", ...entries].forEach((name) => fs.mkdirSync(path.join(volume, name)));
            const { status, out } = shell.with({ DESTINATION: volume, VOLUME_JOB: job }).run(`
                exec 3>&1
                permits() {
                    case "$*" in
                        '! -w '*) case '${denied}' in *-w*) return 0 ;; *) return 1 ;; esac ;;
                        '-w '*) return ${becomesWritable ? 0 : 1} ;;
                        '-r '*) case '${denied}' in *-r*) return 1 ;; *) return 0 ;; esac ;;
                    esac
                    [ "$@"
                }
                # A function cannot be named [, so the module is loaded again with the stub in its place.
                sed 's/\\[ /permits /g' "$SCRIPTS_DIR/backup/lib/ownership.sh" >"$STATE_DIR/stubbed"
                . "$STATE_DIR/stubbed"
                event_emit() { :; }
                kube() { if [ "$1" = get ]; then echo ${isSuspended}; else echo "$*" >&3; ${kube}; fi; }
                delete_abandoned() { :; }
                put_test_file() { echo writes; exit; }
                store_put() { echo writes; exit; }
                ${COPY}`);
            return [status, ...out, shell.file("verdict")].filter((each) => each !== undefined);
        }

        it("resumes the Job that makes an empty volume writable, and writes nothing", () => {
            assert.deepEqual(run({}), outcome);
            assert.deepEqual(run({ entries: ["lost+found"] }), outcome);
        });

        it("continues if the volume becomes writable while this pod has it", () => {
            assert.deepEqual(run({ becomesWritable: true }), [0, patch(false), "writes"]);
        });

        it("leaves the volume at once to a Job that is running already", () => {
            assert.deepEqual(run({ isSuspended: false, becomesWritable: true }), outcome.toSpliced(1, 1));
        });

        it("never changes the ownership of a volume that is writable, unreadable or in use", () => {
            for (const volume of [{ denied: "" }, { denied: "-w -r" }, { entries: [".other"] }, { job: "" }]) {
                assert.deepEqual(run(volume), [0, "writes"], JSON.stringify(volume));
            }
        });

        it("fails if that Job cannot be resumed", () => {
            assert.deepEqual(run({ kube: FORBIDDEN }), [
                1,
                patch(false),
                "store: cannot resume Job volume, which makes the empty volume writable: forbidden. If it was deleted, run pulumi up --refresh --target '**etcd:*:*Cluster**'",
            ]);
        });
    });
}

describe("the backup before a change", () => {
    const required = ["BACKUP_JOB", "BEFORE_CHANGE", "RESULTS_NAME", "DESIRED_REPLICAS", "DESIRED_IMAGE"];
    const gate = (results: string, job = "volume") =>
        step("backup/gate")
            .with({ ...Object.fromEntries(required.map((name) => [name, "1"])), VOLUME_JOB: job, BACKUP_UID: "uid" })
            .has("state/results", results);
    const NEW = "failed-run uid\nfailed new-volume: not writable";

    it("recognizes its own failure on a new volume", () => {
        assert.ok(gate(NEW).succeeds("is_volume_new"));
        assert.ok(!gate(NEW, "").succeeds("is_volume_new"));
        assert.ok(!gate(NEW.replace("uid", "other")).succeeds("is_volume_new"));
        assert.ok(!gate("failed-run uid\nfailed store: denied").succeeds("is_volume_new"));
    });

    it("yields to the volume's Job instead of failing, and then follows the next attempt", () => {
        const { status, out } = gate(NEW).run(`
            FAILED_BEFORE=0 TRIES=1 JOB_FAILED=1 JOB_DONE=no
            read_job() { :; }; read_results() { :; }; are_enough_ready() { echo yes; }
            yield_to_volume_job() { echo yield; JOB_DONE=yes; }
            allow_change() { echo finish; }; exit_without_backup() { echo "fail $1"; exit 1; }
            follow`);
        assert.deepEqual([status, out], [0, ["yield", "finish"]]);
    });

    it("pauses until the volume is writable, or fails if that takes too long", () => {
        const pause = (isLate: string) =>
            gate(NEW).run(`
                suspend_job() { echo suspend; }; resume() { echo resume; }; exit_without_backup() { echo "fail $1"; exit; }
                event_report_status() { :; }; clock_elapsed() { ${isLate}; }
                kube() { [ -e "$STATE_DIR/slept" ] && echo true; }; sleep() { echo sleep; : >"$STATE_DIR/slept"; }
                yield_to_volume_job`).out;
        assert.deepEqual(pause("false"), ["suspend", "sleep", "resume"]);
        assert.deepEqual(pause("true"), ["suspend", "fail new-volume: not writable"]);
    });
});

describe("the Job that makes a volume writable", () => {
    const run = (kube: string, sleep = ":", volume = "/") =>
        step("backup/own-volume").with({ JOB_NAME: "volume", DESTINATION: volume }).run(`
            exec 3>&1
            kube() { echo "$*" >&3; ${kube}; }
            sleep() { echo "sleep $1"; ${sleep}; }
            main`);
    const TERMINATED = "exec >/dev/null 2>&1 3>&-; kill $$; command sleep 100";
    const COUNT = "get job volume -o jsonpath={.status.succeeded}";
    const steps = [patch(true), "sleep 60"];

    it("suspends itself, and exits without an error as soon as it is terminated", () => {
        const { status, out } = run(":", TERMINATED);
        assert.deepEqual([status, out], [0, steps]);
    });

    it("outwaits the pod that was using the volume, and leaves the work to its next pod without failing", () => {
        for (const kube of [":", "printf 1", "printf 4"]) {
            const { status, out } = run(kube, ":", "/nowhere");
            assert.deepEqual([status, out], [0, [COUNT, "sleep 8"]], kube);
        }
    });

    it("fails without suspending itself once five pods have not made the volume writable, or if it cannot count them", () => {
        for (const kube of ["printf 5", FORBIDDEN]) {
            const { status, out, said } = run(kube, ":", "/nowhere");
            assert.deepEqual([status, out], [1, [COUNT]]);
            assert.match(said, /the volume is still not writable/);
        }
    });

    it("fails if it is not terminated", () => {
        assert.deepEqual(run(":"), { status: 1, out: steps, said: "" });
    });

    it("logs why it cannot suspend itself, and still waits, because the call may have been applied", () => {
        const { status, out, said } = run(FORBIDDEN);
        assert.deepEqual([status, out], [1, steps]);
        assert.match(said, /cannot suspend Job volume: forbidden/);
    });
});
