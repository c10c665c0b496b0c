// backup/gate.sh when the API server fails, or returns results of another backup run.
import assert from "node:assert/strict";

import { clock, step } from "../support/shell/backup-step";

const gate = () =>
    step("backup/gate").with({
        BACKUP_JOB: "job",
        RESULTS_NAME: "results",
        BEFORE_CHANGE: "require",
        DESIRED_REPLICAS: "3",
        DESIRED_IMAGE: "new",
    });

/** An upgrade whose backup is verified at the first poll, except for `faults`: case branches over the arguments of `kube`. */
function upgrade(faults: string, secondsPerPoll = 60) {
    const shell = gate();
    const { status, out } = shell.run(`${clock(secondsPerPoll)}
        unreachable() { KUBE_ERROR=unreachable; return 1; }
        kube_read_statefulset() { kube get replicas; }
        resumed=no
        kube() {
            case "$*" in
                ${faults}
                *.image}) echo old ;;
                'get job'*) echo 'uid f c1 sfalse' ;;
                'get configmap'*) echo 'proven b.db' ;;
                *'"suspend":false'*) resumed=yes ;;
            esac
        }
        main`);
    const why = shell.file("verdict")?.replace(/^no member was changed.* the backup failed: (.*)\. Fix that.*/, "$1");
    return { status, sleeps: out.length, why };
}
const blocked = (why: string, sleeps = 2) => ({ status: 1, sleeps, why });

describe("the backup gate with a failing API server", () => {
    it("names the repair at once if the backup Job was deleted", () => {
        const why = "(NotFound). To create it again, run pulumi up --refresh --target '**etcd:*:*Cluster**'";
        assert.deepEqual(upgrade("'get job'*) KUBE_ERROR='(NotFound)'; return 1 ;;"), blocked(why, 0));
    });

    for (const [what, call, why] of [
        ["the StatefulSet cannot be read", "'get replicas'", "cannot read the StatefulSet"],
        ["the members' image cannot be read", "*.image}", "cannot read the StatefulSet"],
        ["the backup Job cannot be read", "'get job'*", "cannot start the backup Job"],
        ["earlier results cannot be cleared", "'patch configmap'*", "cannot start the backup Job"],
        ["the backup Job cannot be resumed", "'patch job'*", "cannot start the backup Job"],
    ] as const) {
        it(`blocks the change after two minutes in which ${what}`, () => {
            assert.deepEqual(upgrade(`${call}) unreachable ;;`), blocked(`${why}: unreachable`));
        });
    }

    it("lets the change proceed if the API server recovers in time", () => {
        assert.deepEqual(upgrade(`'get replicas') [ "$slept" = 1 ] || unreachable ;;`), {
            status: 0,
            sleeps: 1,
            why: "backup b.db is verified; the change can proceed",
        });
    });

    it("ignores an incomplete poll, and blocks the change after an hour of them", () => {
        const late = blocked("the backup did not finish within 3600 s");
        assert.deepEqual(upgrade("'get configmap'*) unreachable ;;", 1800), late);
        assert.deepEqual(
            upgrade(`'get job'*) [ "$resumed" = no ] && echo 'uid f c strue' || unreachable ;;`, 1800),
            late,
        );
    });
});

describe("the backup gate with results of other runs", () => {
    it("neither skips the backup because of them nor reports them as its own failure", () => {
        const faults = `
            'get job'*) echo "uid f$slept c sfalse" ;;
            'get configmap'*) echo 'failed no-source: no member is serving'; echo 'failed-run another' ;;`;
        assert.deepEqual(
            upgrade(faults),
            blocked("the backup pods failed without a message; see kubectl describe job job"),
        );
    });

    it("ignores events that predate it, and polls for new ones every five seconds", () => {
        const { out, said } = gate().has("state/events-before", "7").run(`
            clock_read() { NOW=$at; }
            kube() { echo "$events"; }
            poll() { at=$1 events=$2; pod_problem; echo; }
            poll 100 ''
            poll 105 '7 Pod job-x u Failed "old"'
            poll 109 '8 Pod job-y u Failed "new"'
            poll 110 '8 Pod job-y u Failed "new"'`);
        const none = "no problem is reported; see kubectl -n default describe pod --selector=job-name=job";
        assert.deepEqual([out, said], [[none, none, none, "new"], ""]);
    });
});
