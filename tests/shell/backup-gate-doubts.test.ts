// The backup before a change, where the API server does not answer, or what it tells is of another run: backup/gate.sh.
import assert from "assert";

import { clock, step } from "../support/shell/backup-step";

const gate = () =>
    step("backup/gate").with({
        BACKUP_JOB: "job",
        RESULTS_NAME: "results",
        BEFORE_CHANGE: "require",
        WANTED_REPLICAS: "3",
        WANTED_IMAGE: "new",
    });

/** An upgrade whose backup is proven at the first look, but for `troubles`: arms of a case over the arguments of `kube`. */
function upgrade(troubles: string, secondsALook = 60) {
    const shell = gate();
    const { status, out } = shell.run(`${clock(secondsALook)}
        away() { KUBE_ERROR=away; return 1; }
        kube_read_statefulset() { kube get replicas; }
        resumed=no
        kube() {
            case "$*" in
                ${troubles}
                *.image}) echo old ;;
                'get job'*) echo 'uid f c1 sfalse' ;;
                'get configmap'*) echo 'proven b.db' ;;
                *'"suspend":false'*) resumed=yes ;;
            esac
        }
        main`);
    const why = shell.file("verdict")?.replace(/^nothing was changed.* none could be made: (.*)\. Mend that.*/, "$1");
    return { status, sleeps: out.length, why };
}
const held = (why: string, sleeps = 2) => ({ status: 1, sleeps, why });

describe("a change whose gate gets no answer", () => {
    for (const [what, call, why] of [
        ["the StatefulSet cannot be read", "'get replicas'", "the StatefulSet cannot be read"],
        ["the image of the members cannot be read", "*.image}", "the StatefulSet cannot be read"],
        ["the backup's Job cannot be read", "'get job'*", "its Job cannot be started"],
        ["earlier results cannot be taken away", "'patch configmap'*", "its Job cannot be started"],
        ["the backup's Job cannot be resumed", "'patch job'*", "its Job cannot be started"],
    ] as const) {
        it(`is kept back after two minutes in which ${what}`, () => {
            assert.deepEqual(upgrade(`${call}) away ;;`), held(`${why}: away`));
        });
    }

    it("goes on when the answer comes in time", () => {
        assert.deepEqual(upgrade(`'get replicas') [ "$slept" = 1 ] || away ;;`), {
            status: 0,
            sleeps: 1,
            why: "backup b.db is proven; the change may go on",
        });
    });

    it("is not judged by half a look, and is kept back after an hour of those", () => {
        const late = held("it was not done within 3600 s");
        assert.deepEqual(upgrade("'get configmap'*) away ;;", 1800), late);
        assert.deepEqual(upgrade(`'get job'*) [ "$resumed" = no ] && echo 'uid f c strue' || away ;;`, 1800), late);
    });
});

describe("what the gate hears of other runs", () => {
    it("is neither a reason to go on without a backup, nor told as why this one failed", () => {
        const troubles = `
            'get job'*) echo "uid f$slept c sfalse" ;;
            'get configmap'*) echo 'failed no-source: nobody serves'; echo 'failed-run another' ;;`;
        assert.deepEqual(upgrade(troubles), held("its pods failed, and did not say why: kubectl describe job job"));
    });

    it("is no complaint of this one's pod; it asks for new ones every five seconds", () => {
        const { out, said } = gate().has("state/events-before", "7").run(`
            clock_read() { NOW=$at; }
            kube() { echo "$events"; }
            look() { at=$1 events=$2; pod_problem; echo; }
            look 100 ''
            look 105 '7 Pod job-x u Failed "old"'
            look 109 '8 Pod job-y u Failed "new"'
            look 110 '8 Pod job-y u Failed "new"'`);
        const none = "see kubectl describe pod --selector=job-name=job";
        assert.deepEqual([out, said], [[none, none, none, "new"], ""]);
    });
});
