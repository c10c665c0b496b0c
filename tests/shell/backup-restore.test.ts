// Which backup is meant, and how it gets onto the volume of a member: the shipped functions, with answers that are made up.
import assert from "assert";
import * as path from "path";

import { Shell } from "../support/shell/functions";

const UID = "0b2c0000-0000-4000-8000-000000000000";
const backup = (cluster: string, time: string, revision: number) => `${cluster}/${time}-${revision}-${UID}`;
const both = (stem: string) => [`${stem}.db`, `${stem}.json`];

/** What is chosen of these paths, or why nothing is. */
function chosen(wanted: string, cluster: string, paths: string[]): string {
    const shell = new Shell(["backup/lib/choice"]).has("state/names", paths.join("\n"));
    const { out, said } = shell.run(`
        choice_verified_backups <"$STATE_DIR/names" >"$STATE_DIR/proven"
        if choice_resolve ${wanted} ${cluster} "$STATE_DIR/proven"; then echo "$CHOSEN"; else echo "none: $WHY"; fi`);
    assert.equal(out.length, 1, said);
    return out[0]!;
}

describe("the backup that is meant", () => {
    const [early, late, higher] = [
        backup("set/a1", "20261127T030000Z", 100),
        backup("set/a1", "20261127T040000Z", 200),
        backup("set/a1", "20200101T000000Z", 300),
    ] as const;
    const unproven = `${backup("set/a1", "20261127T050000Z", 900)}.db`;
    const all = [...[late, early].flatMap(both), unproven, "set/a1/notes.txt", "notes/a/b.json"];

    it("is the newest one that has its manifest", () => {
        assert.equal(chosen("latest", "a1", all), late);
        assert.equal(chosen("latest", "none", all), late);
    });

    it("is asked for where times and revisions disagree: what was given up by going back must not return unasked", () => {
        for (const wanted of ["latest", "20261127T040000Z"]) {
            const why = chosen(wanted, "a1", [...all, ...both(higher)]);
            assert.match(why, /^none: it is not clear which .*Say which one is meant, by recoverSnapshot backup:NAME$/);
            assert.ok(
                [late, higher].every((each) => why.includes(path.basename(each))),
                why,
            );
        }
        assert.equal(chosen(path.basename(higher), "a1", [...all, ...both(higher)]), higher);
    });

    it("is the newest one of a time or before", () => {
        assert.equal(chosen("20261127T040000Z", "a1", all), late);
        assert.equal(chosen("20261127T035959Z", "a1", all), early);
        assert.match(
            chosen("20261127T025959Z", "a1", all),
            /^none: no proven backup of set is of 20261127T025959Z or before; the oldest is 20261127T030000Z-100-/,
        );
    });

    it("is the one of that name, also of a cluster called otherwise, and never one without a manifest", () => {
        const other = backup("other/b2", "20261127T030000Z", 7);
        assert.equal(chosen(path.basename(other), "a1", [...all, ...both(other)]), other);
        assert.match(chosen(path.basename(unproven, ".db"), "a1", all), /^none: there is no proven backup 20261127T05/);
    });

    it("is never guessed to be another cluster's", () => {
        const stranger = backup("set/b2", "20261201T000000Z", 5000);
        const mixed = [...all, ...both(stranger)];
        assert.equal(chosen("latest", "a1", mixed), late);
        const names = (text: string) => [late, stranger].every((each) => text.includes(path.basename(each)));
        for (const cluster of ["none", "c3"]) {
            const why = chosen("latest", cluster, mixed);
            assert.match(why, /^none: .*Say which one is meant, by recoverSnapshot backup:NAME/);
            assert.ok(names(why), why);
        }
        // One that formed does not take another's for its own, though there is only one.
        assert.match(chosen("latest", "c3", all), /^none: there is no such backup of this cluster, whose ID is c3/);
        // "1e3" and "1000" are one number, and two clusters.
        const numbers = [backup("set/1e3", "20261127T030000Z", 1), backup("set/1000", "20261127T040000Z", 2)] as const;
        assert.equal(chosen("latest", "1e3", numbers.flatMap(both)), numbers[0]);
        assert.match(
            chosen("latest", "none", both(backup("other/b2", "20261127T030000Z", 1))),
            /^none: there is no proven backup of set; there are some of other$/,
        );
        assert.match(chosen("latest", "none", []), /^none: there is no proven backup of set$/);
    });
});

describe("the backups that are looked at", () => {
    it("are those of this name first, for beside them there may be what nobody can read", () => {
        const ours = backup("set/a1", "20261127T030000Z", 1);
        const lists = both(ours).join(" ");
        const found = (code: string) => {
            const shell = new Shell(["backup/fetch"]);
            const env = { WANTED: "latest", DESTINATION: "/backup", POD_UID: "uid", VERDICT: "/dev/null" };
            const { out } = shell.with({ ...env, WORK_DIR: shell.folder }).run(
                `facts_set() { :; }; facts_get() { echo a1; }; step_fail() { echo "$1: $2"; exit 1; }
                store_list_by_name() { return 1; }; store_list_all() { STORE_ERROR=denied; return 1; }
                ${code}
                find_backup; echo "$CHOSEN"`,
            );
            return out.join();
        };
        assert.equal(found(`store_list_by_name() { printf '%s\\n' ${lists}; }`), ours);
        assert.equal(found(`store_list_all() { printf '%s\\n' ${lists}; }`), ours);
        assert.equal(found(""), "store: the store cannot be read: denied");
        assert.equal(found("store_list_by_name() { :; }"), "choice: there is no proven backup of set (/backup)");
    });
});

const REQUEST = "1 word backup-word.db";

/** backup/place.sh for member 1, whose volume is a folder; `kubectl exec` runs the program right here. */
function placing(): Shell {
    const shell = new Shell(["backup/place"], 7).has("work/snapshot.db", "the backup");
    return shell.with({
        RECOVERY: REQUEST,
        POD_UID: "uid",
        WORK_DIR: path.join(shell.folder, "work"),
        VERDICT: path.join(shell.folder, "work/verdict"),
    });
}

const HERE = `
    mkdir -p "$STATE_DIR"
    event_emit() { echo "say $*"; }
    facts_set sha256 "$(sha256sum "$SNAPSHOT" | cut -c 1-64)"
    timeout() { shift 3; "$@"; }
    spoilt=0
    kubectl() {
        echo "$*" >>"$STATE_DIR/calls"
        while [ "$1" != -- ]; do shift; done
        shift
        local applet="\${1#/toolbox/}"
        shift
        if [ "$applet" = sh ] && [ "$(grep -c ' dd of=' "$STATE_DIR/calls")" -le "$spoilt" ]; then head -c 4; else cat; fi | "$applet" "$@"
    }`;

describe("a backup on its way to a member", () => {
    const named = (shell: Shell) => shell.file("data/backup-word.db");

    it("gets its name on the volume once the member reads what was sent", () => {
        const shell = placing();
        const { status, said } = shell.run(`${HERE}\nmember_runs() { :; }; spoilt=2; place`);
        assert.equal(status, 0, said);
        assert.equal(named(shell), "the backup");
        assert.equal(said.match(/not there at try \d of 3: it arrived damaged/g)?.length, 2, said);
        assert.match(shell.file("state/place/calls")!, /^--namespace=default exec -i set-1 -c etcd -- \/toolbox\/sh /);
        assert.equal(shell.file("data/backup-word.db.part"), undefined);
    });

    it("is not there at all when it does not arrive, and pulumi up hears why", () => {
        const shell = placing();
        const { status, out } = shell.run(`${HERE}\nmember_runs() { :; }; spoilt=3; place`);
        assert.equal(status, 1);
        assert.equal(named(shell), undefined);
        assert.equal(shell.file("data/backup-word.db.part"), undefined);
        assert.match(
            out.at(-1)!,
            /^say Warning Failed not restored: .*volume of set-1: it arrived damaged\. Nothing was changed/,
        );
        assert.match(shell.file("work/verdict")!, /^place: .*Nothing was changed/);
    });

    it("is not asked for when that was done or refused before, or a quorum lives", () => {
        const lifeOf = (marker: string[], serving = "") => {
            const shell = placing().has("state/place/marker", marker.join("\n"));
            const { out, said } = shell.run(
                `${HERE}\netcd_serving() { printf '${serving}'; }\nread_cluster_id; fact life`,
            );
            assert.equal(out.length, 1, said);
            return out[0];
        };
        assert.equal(lifeOf(["version 1"]), "none");
        assert.equal(lifeOf(["version 1", 'formed "a1"']), "a1");
        assert.equal(lifeOf(["version 1", 'formed "a1"', 'recovered "1 earlier backup-earlier.db"']), "a1");
        assert.equal(lifeOf(["version 1", 'formed "a1"', `recovered "${REQUEST}"`]), "needless");
        assert.equal(lifeOf(["version 1", 'formed "a1"', `recovery-refused "${REQUEST}"`]), "needless");
        assert.equal(lifeOf(["version 1", 'formed "a1"'], "2"), "needless");
    });

    it("is taken away by the next pod when one was ended half way, and the request was done or refused meanwhile", () => {
        const shell = placing().has("data/backup-word.db").has("data/backup-word.db.part");
        const { status, said } = shell.run(`${HERE}\nstep_begin() { :; }\nawait() { facts_set life needless; }\nmain`);
        assert.equal(status, 0, said);
        assert.deepEqual([named(shell), shell.file("data/backup-word.db.part")], [undefined, undefined]);
    });

    it("is taken away once it was restored, refused or held, and only the last is a failure", () => {
        const ends = (marker: string, limit = 30) => {
            const shell = placing().has("data/backup-word.db").has("state/place/marker", marker);
            const { status, out } = shell.run(`${HERE}\nclock_elapsed() { [ "$2" = ${limit} ]; }\nawait_outcome`);
            return { status, said: out.join(), isThere: named(shell) !== undefined };
        };
        for (const marker of [`recovered "${REQUEST}"`, `recovery-refused "${REQUEST}"`]) {
            assert.deepEqual(ends(marker), { status: 0, said: "", isThere: false });
        }
        const held = ends(`recovery-hold "${REQUEST}: the volume lacks 3 MB"`);
        assert.deepEqual([held.status, held.isThere], [1, false]);
        assert.match(held.said, /not restored: set-1 holds the recovery: the volume lacks 3 MB\. Nothing was changed/);
        assert.deepEqual(ends("version 1", 300), { status: 0, said: "", isThere: true }, "the member is still at it");
    });

    it("ends when the client of the store was killed, and could not say so", () => {
        const shell = placing();
        const { status, out } = shell.run(`${HERE}
            facts_set begun yes
            facts_set doing 'reading it'
            clock_elapsed() { [ "$2" = 1800 ]; }
            await_backup`);
        assert.equal(status, 1);
        assert.match(
            out.at(-1)!,
            /the client of the store was not done within 1800 s.*: reading it\. It may have been killed/,
        );
    });

    it("that cannot be read from the store ends the Job with the reason", () => {
        const shell = placing();
        const { status, out } = shell.run(`${HERE}
            facts_set begun yes
            facts_set failed 'choice: there is no proven backup of set (store:bucket)'
            await_backup`);
        assert.equal(status, 1);
        assert.match(
            out.at(-1)!,
            /not restored: there is no proven backup of set \(store:bucket\)\. Nothing was changed/,
        );
    });

    it("has an outdated pod replaced that does not run, since nobody else does before the rollout", () => {
        const deletes = (pod: string) => {
            const shell = placing();
            const { out } = shell.run(
                `${HERE}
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
        assert.equal(deletes("1 u old False yes"), "runs");
    });

    it("waits for a member that does not run, and says why; it does not when only a person can mend that", () => {
        const shell = placing();
        const { status, out } = shell.run(`${HERE}
            event_report_status() { :; }
            pods_read() { : >"$STATE_DIR/pods"; }
            cause_refresh() { echo '1 storage final there is no class' >"$STATE_DIR/causes"; }
            looks=0
            clock_elapsed() { looks=$((looks + 1)); [ "$looks" -gt 4 ] && [ "$2" = "$TERMINAL_SECONDS" ]; }
            await 'it runs' member_runs`);
        assert.equal(status, 1);
        assert.match(out.at(-1)!, /not restored: set-1: there is no class\. Nothing was changed/);
        assert.match(shell.file("state/place/status")!, /^waiting: pod set-1 does not run \(there is no class\)$/);
    });
});
