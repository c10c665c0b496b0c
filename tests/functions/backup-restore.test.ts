// How a restore copies a backup to a member's volume, with stubbed responses.
import assert from "node:assert/strict";
import * as path from "path";

import { Shell } from "../support/shell/functions";

const REQUEST = "1 nonce backup-nonce.db";

/** backup/place.sh for member 1, whose volume is a local directory. `kubectl exec` runs the program locally. */
function placing(): Shell {
    const shell = new Shell(["backup/place"], 7).has("work/proof/member/snap/db", "the backup");
    return shell.with({
        RECOVERY: REQUEST,
        SOURCE: "backup:latest",
        QUOTA_BYTES: "1000000",
        POD_UID: "uid",
        WORK_DIR: path.join(shell.folder, "work"),
        TERMINATION_LOG: path.join(shell.folder, "work/verdict"),
    });
}

const LOCAL_EXEC = `
    mkdir -p "$STATE_DIR"
    event_emit() { echo "event $*"; }
    facts_set minor 3.6
    mkdir -p "$WORK_DIR/bin"
    echo 'echo etcd Version: 3.6.1' >"$WORK_DIR/bin/etcd"
    chmod +x "$WORK_DIR/bin/etcd"
    PATH=$PATH:$WORK_DIR/bin
    timeout() { shift 3; "$@"; }
    damaged=0
    damage() { head -c 1540; }
    kubectl() {
        echo "$*" >>"$STATE_DIR/calls"
        while [ "$1" != -- ]; do shift; done
        shift 3
        if [ "$1" = unpack ] && [ "$(grep -c unpack "$STATE_DIR/calls")" -le "$damaged" ]; then damage; else cat; fi |
            sh "$SCRIPTS_DIR/member/receive.sh" "$@"
    }`;

describe("copying a backup to a member", () => {
    const PLACED = "data/backup-nonce.db/member/snap/db";
    const PARTIAL = "data/incoming-uid/member/snap/db";
    const placedFile = (shell: Shell) => shell.file(PLACED);

    for (const [what, damage] of [
        ["cut short in a file", "head -c 1540"],
        ["cut short between files", "head -c 1024"],
        ["changed", "tr k K"],
    ]) {
        it(`is repeated if the stream is ${what}`, () => {
            const shell = placing();
            const { status, said } = shell.run(`${LOCAL_EXEC}
                member_runs() { :; }; damage() { ${damage}; }; damaged=2; place`);
            assert.deepEqual([status, placedFile(shell), shell.file(PARTIAL)], [0, "the backup", undefined], said);
            assert.equal(said.match(/copy attempt \d of 3 failed/g)?.length, 2, said);
            assert.match(
                shell.file("state/place/calls")!,
                /^--namespace=default exec -i set-1 -c etcd -- \/toolbox\/sh /,
            );
        });
    }

    it("leaves nothing and reports the reason to pulumi up when every copy is damaged", () => {
        const shell = placing();
        const { status, out } = shell.run(
            `${LOCAL_EXEC}\nmember_runs() { :; }; damage() { tr k K; }; damaged=3; place`,
        );
        assert.deepEqual([status, placedFile(shell), shell.file(PARTIAL)], [1, undefined, undefined]);
        assert.match(
            out.at(-1)!,
            /^event Warning Failed not restored: .*volume of set-1: the copy has the wrong checksum\. Nothing was changed/,
        );
        assert.match(shell.file("work/verdict")!, /^place: .*Nothing was changed/);
    });

    it("deletes nothing for a step that the member does not know", () => {
        const shell = new Shell(["member/receive"]).has(PLACED);
        assert.deepEqual([shell.run("main unknown").status, placedFile(shell)], [2, "yes"]);
    });

    it("never shows the member the half of a copy that a second pod has begun", () => {
        const shell = new Shell(["member/receive"]).has("state/member/snap/db", "the backup");
        shell.run(`tar -c -C "$STATE_DIR" member | main unpack 1 first
            tar -c -C "$STATE_DIR" member | head -c 1540 | main unpack 1 second || true
            main accept backup-nonce.db first`);
        assert.deepEqual([placedFile(shell), shell.file("data/incoming-second/member/snap/db")], [undefined, "the"]);
    });

    it("leaves the copy that an overlapping pod has delivered as it is", () => {
        const shell = new Shell(["member/receive"]).has(PLACED).has("data/incoming-second/member/snap/db");
        assert.equal(shell.run("main accept backup-nonce.db second").status, 1);
        assert.equal(shell.file("data/backup-nonce.db/incoming-second/member/snap/db"), undefined);
    });

    it("deletes an earlier restore's directory, never a user's file, and quarantined data only if space is short", () => {
        const FILES = ["backup-earlier.db/db", "backup-20270101.db", "set-aside/db", "default.etcd/member/wal/0.wal"];
        const left = (needed: number, files = FILES) => {
            const shell = new Shell(["member/receive"]).has("state/member/snap/db");
            files.forEach((name) => shell.has(`data/${name}`));
            shell.run(
                `df() { printf 'head\\nx 1 1 16394\\n'; }\ntar -c -C "$STATE_DIR" member | main unpack ${needed} uid`,
            );
            return files.map((name) => shell.file(`data/${name}`) !== undefined);
        };
        assert.deepEqual(left(10), [false, true, true, true]);
        assert.deepEqual(left(11), [false, true, false, true]);
        assert.deepEqual(left(10, FILES.slice(0, -1)), [false, true, false], "an empty volume needs space for a WAL");
    });

    it("is skipped when the request is already completed or refused", () => {
        const clusterIdFact = (clusterState: string[]) => {
            const shell = placing().has("state/place/cluster-state", clusterState.join("\n"));
            const { out, said } = shell.run(
                `${LOCAL_EXEC}\netcd_serving() { :; }\nread_cluster; echo "life $(facts_get life)"`,
            );
            assert.equal(out.length, 1, said);
            return out[0]!.slice("life ".length);
        };
        assert.equal(clusterIdFact(["version 1"]), "none");
        assert.equal(clusterIdFact(["version 1", 'formed "a1"']), "a1");
        assert.equal(clusterIdFact(["version 1", 'formed "a1"', 'recovered "1 earlier backup-earlier.db"']), "a1");
        assert.equal(clusterIdFact(["version 1", 'formed "a1"', `recovered "${REQUEST}"`]), "");
        assert.equal(clusterIdFact(["version 1", 'formed "a1"', `recovery-refused "${REQUEST}"`]), "");
    });

    it("deletes the file of an interrupted pod when the request has been settled since", () => {
        const shell = placing().has(PLACED).has(PARTIAL).has("state/place/cluster-state", `recovered "${REQUEST}"`);
        const { status, said } = shell.run(`${LOCAL_EXEC}\nstep_begin() { :; }\nmain`);
        assert.equal(status, 0, said);
        assert.deepEqual([placedFile(shell), shell.file(PARTIAL)], [undefined, undefined]);
    });

    it("deletes the file once the recovery is completed, refused or blocked, and fails only if it is blocked", () => {
        const ends = (clusterState: string) => {
            const shell = placing().has(PLACED).has("state/place/cluster-state", clusterState);
            const { status, out } = shell.run(`${LOCAL_EXEC}\nclock_elapsed() { [ "$2" = 30 ]; }\nawait_outcome`);
            return { status, said: out.join(), fileExists: placedFile(shell) !== undefined };
        };
        for (const clusterState of [`recovered "${REQUEST}"`, `recovery-refused "${REQUEST}"`]) {
            assert.deepEqual(ends(clusterState), { status: 0, said: "", fileExists: false });
        }
        const blocked = ends(`recovery-hold "${REQUEST}: the volume lacks 3 MB"`);
        assert.deepEqual([blocked.status, blocked.fileExists], [1, false]);
        assert.match(
            blocked.said,
            /not restored: the recovery is blocked on set-1: the volume lacks 3 MB\. Nothing was changed/,
        );
    });

    it("fails when another container was killed without reporting an error", () => {
        const shell = placing();
        const { status, out } = shell.run(`${LOCAL_EXEC}
            facts_set begun yes
            facts_set begun-prepare yes
            facts_set doing 'downloading it'
            clock_elapsed() { [ "$2" = 1800 ]; }
            await_containers prepared 'reading the source'`);
        assert.equal(status, 1);
        assert.match(
            out.at(-1)!,
            /no result came within 1800 s .* while downloading it\. A container may have run out of memory/,
        );
    });

    it("says what it waits for before the download has reported a step", () => {
        const { said } = placing().run(`${LOCAL_EXEC}
            facts_set begun yes
            facts_set begun-prepare yes
            sleep() { facts_set prepared yes; }
            await_containers prepared 'reading the source'`);
        assert.match(said, /waiting: reading the source/);
    });

    it("fails with the reason when the backup cannot be downloaded", () => {
        const shell = placing();
        const { status, out } = shell.run(`${LOCAL_EXEC}
            facts_set begun yes
            facts_set begun-prepare yes
            facts_set failed 'choice: there is no verified backup of set (store:bucket)'
            await_containers prepared 'reading the source'`);
        assert.equal(status, 1);
        assert.match(
            out.at(-1)!,
            /not restored: there is no verified backup of set \(store:bucket\)\. Nothing was changed/,
        );
    });

    it("deletes an outdated pod that is not running, because the rollout has not started yet", () => {
        const deletes = (pod: string) => {
            const shell = placing();
            const { out } = shell.run(
                `${LOCAL_EXEC}
                pods_read() { REVISION=new STS_REPLICAS=3; echo '${pod}' >"$STATE_DIR/pods"; }
                cause_refresh() { :; }
                kube() { echo "$*" >"$DATA_ROOT/calls"; }
                clock_elapsed() { :; }
                if member_runs; then echo runs; fi`,
            );
            return shell.file("data/calls") ?? out.join();
        };
        assert.equal(deletes("1 u old False no"), "delete pod set-1 --wait=false");
        for (const pod of ["1 u new False no", "1 u old Going no"]) {
            assert.equal(deletes(pod), "");
        }
        assert.equal(deletes("1 u new False yes"), "runs");
    });

    it("waits for a member that is not running and reports why, but gives up on a terminal cause", () => {
        const shell = placing();
        const { status, out } = shell.run(`${LOCAL_EXEC}
            event_report_status() { :; }
            pods_read() { : >"$STATE_DIR/pods"; }
            cause_refresh() { echo '1 storage final there is no class' >"$STATE_DIR/causes"; }
            polls=0
            clock_elapsed() { polls=$((polls + 1)); [ "$polls" -gt 4 ] && [ "$2" = "$TERMINAL_SECONDS" ]; }
            await 'it to run' member_runs`);
        assert.equal(status, 1);
        assert.match(out.at(-1)!, /not restored: set-1: there is no class\. Nothing was changed/);
        assert.match(shell.file("state/place/status")!, /^waiting: pod set-1 is not running \(there is no class\)$/);
    });
});
