// backup/prepare.sh when etcd is slow or fails. tests/archive/prepare.test.ts has what a real etcd can show.
import assert from "node:assert/strict";
import { createHmac } from "crypto";
import * as fs from "fs";
import * as path from "path";
import { gunzipSync } from "zlib";

import { clock, step } from "../support/shell/backup-step";

const SNAPSHOT = gunzipSync(fs.readFileSync(path.join(__dirname, "../support/fixtures/etcd-3.5.db.gz")));
const DOWNLOADED = { downloaded: "yes", fetched: "yes" };
const ETCD_34 = "etcd() { echo 'etcd Version: 3.4.45'; };";
const SERVING = "facts_set serving live;";

/** Prepares a healthy snapshot of etcd 3.5 and checks the logins, except for the stubs that `code` replaces. */
function prepare(code = "", facts: Record<string, string> = DOWNLOADED) {
    const shell = step("backup/prepare", { request: "1 nonce b.db", ...facts });
    fs.writeFileSync(path.join(shell.folder, "work/snapshot.db"), SNAPSHOT);
    const { status, out } = shell
        .with({ QUOTA_BYTES: "1000", DESIRED_VERSION: "3.6.1" })
        .has("secrets/root-password/password", 'a "b"').run(`
        ${clock(150)}
        enabled=true
        timeout() { if [ "$1" = -k ]; then shift 2; fi; shift; "$@"; }
        no() { echo "$1" >&2; return 1; }
        date() { echo 1767225602; }
        kill() { return 1; }
        truncate() { command truncate "$@"; place; }
        place() { facts_set restored url; }
        facts_set() {
            echo "$1 $2" >>"$WORK_DIR/facts"
            if [ "$1" = checked ]; then echo 'ended yes' >>"$WORK_DIR/facts"; fi
        }
        wal=$WORK_DIR/proof/member/wal
        etcdutl() { if [ "$2" = status ]; then echo 'a, 7, 1, 2 kB'; else echo "$*" >"$DATA_ROOT/restore"; restore; fi; }
        restore() {
            mkdir -p "$wal" "$wal/../snap"
            cp "$SNAPSHOT" "$PREPARED_DATABASE"
            command truncate -s 3M "$wal/0.wal" "$wal/0.tmp"
            seq 200000 >"$wal/1.wal"
        }
        etcd() { echo "$*" >"$DATA_ROOT/flags"; printf '%s\\n' 'etcd Version: 3.6.1' 'panic: bad page'; }
        wget() { echo 'etcd_debugging_auth_revision 12'; }
        etcdctl() {
            echo "\${ETCDCTL_USER:-anonymous} $1" >>"$DATA_ROOT/etcdctl"
            if [ -n "\${ETCDCTL_USER:-}" ]; then logged_in "$@"; else anonymous; fi
        }
        logged_in() { cluster "$@"; }
        cluster() {
            case $* in
                *'auth status'*) echo "{\\"enabled\\":$enabled,\\"authRevision\\":4}" ;;
                *--from-key*) echo '{"header":{"revision":9},"count":3}' ;;
                *'user list'*) echo '{"header":{},"users":["ops","root"]}' ;;
                *'snapshot save'*) cp "$PREPARED_DATABASE" "$SNAPSHOT" ;;
            esac
        }
        anonymous() { no 'etcdserver: user name is empty'; }
        nc() {
            tee -a "$DATA_ROOT/requests" | grep -o '[A-Z]* /[^ ]* HTTP' | while read -r verb method rest; do answer "\${method#/v3/}"; done
        }
        answer() { ok; }
        ok() { printf '%s\\n' 'HTTP/1.1 200 OK' "\${1:-}"; }
        refuse() { printf '%s\\n' 'HTTP/1.1 400 Bad Request' '{"message":"refused"}'; }
        ${code}
        main`);
    const fact = (key: string) =>
        [...shell.file("work/facts")!.matchAll(new RegExp(`^${key} (.*)$`, "gm"))].at(-1)?.[1];
    return { shell, fact, result: { status, out, checked: fact("checked"), failed: fact("failed") } };
}
const succeeded = (out: string[] = []) => ({ status: 0, out, checked: "yes", failed: undefined });
const ended = (out: string[] = []) => ({ ...succeeded(out), checked: undefined });

/** A database over the quota, for which etcd refuses that method. */
const refusing = (method: string) =>
    `answer() { if [ "$1" = ${method} ]; then refuse; else ok '{"dbSize":"1001"}'; fi; }`;
/** The serving cluster fails on these arguments. */
const clusterFailing = (args: string) =>
    `${SERVING} logged_in() { case $* in *'${args}'*) no busy ;; *) cluster "$@" ;; esac; }`;

describe("preparing a source for a restore", () => {
    it("creates the data directory of the requested member", () => {
        const { shell, fact, result } = prepare();
        assert.deepEqual(result, succeeded());
        assert.match(
            shell.file("data/restore")!,
            /--initial-cluster=set-1=http:\/\/set-1\..*-token=token 1 nonce b\.db --bump-revision=99993 --mark-compacted/,
        );
        assert.deepEqual([shell.file("work/snapshot.db"), fact("minor"), fact("keys")], [undefined, "3.6", "0"]);
        assert.match(prepare("facts_set high-revisions yes").shell.file("data/restore")!, /=1767225601999993 /);
    });

    it("logs in only to the restored cluster, never to the temporary etcd", () => {
        const { shell } = prepare();
        assert.deepEqual(new Set(shell.file("data/etcdctl")!.split("\n")), new Set(["root --endpoints=url"]));
        assert.doesNotMatch(shell.file("data/requests")!, /authenticate/);
    });

    it("takes the revision from the source if that has one", () => {
        assert.match(prepare("facts_set revision 20").shell.file("data/restore")!, /--bump-revision=99980 /);
    });

    it("cuts only preallocated space from the WAL", () => {
        const { shell } = prepare();
        const wal = (name: string) => shell.file(`work/proof/member/wal/${name}`);
        assert.deepEqual([wal("0.wal")!.length, wal("0.tmp"), wal("1.wal")!.slice(-6)], [2 ** 20, undefined, "200000"]);
    });

    it("waits for the download, and starts etcd only once the hash has matched", () => {
        const onSleep = `if [ -e "$wal" ]; then facts_set fetched yes; else facts_set downloaded yes; fi`;
        assert.deepEqual(prepare(clock(60, onSleep), {}).result, succeeded(["sleep", "sleep"]));
    });

    it("leaves the report to the source when the hash does not match, whatever else is wrong with the file", () => {
        for (const code of ["", "etcdutl() { no Error; }", "restore() { no Error; }", "DESIRED_VERSION=3.4.1"]) {
            const { result } = prepare(`${code}${clock(1, "facts_set ended yes")}`, { downloaded: "yes" });
            assert.deepEqual(result, ended(["sleep"]), code);
        }
    });

    it("ends without a failure when place.sh ends, before or after the preparation", () => {
        assert.deepEqual(prepare("", { ended: "yes" }).result, ended());
        assert.deepEqual(prepare("place() { facts_set ended yes; }").result, ended());
    });

    it("ends when place.sh was killed, so that the pod fails, but not while its heartbeat goes on", () => {
        const beats = `n=0; sleep() { n=$((n + 1)); if [ $n -le 8 ]; then echo $n >"$WORK_DIR/heartbeat"; fi; echo sleep; }`;
        const { result, fact } = prepare(`SILENT_CALLS=3; ${beats}`, {});
        assert.deepEqual([result.status, result.out.length, fact("ended")], [0, 11, "yes"]);
    });

    it("only checks the logins if an earlier pod has delivered the data", () => {
        const { result, fact } = prepare("", { restored: "url" });
        assert.deepEqual([result, fact("prepared")], [succeeded(), undefined]);
    });

    it("sets the root password, with a JWT that the temporary etcd's key signs", () => {
        const { shell } = prepare();
        const key = "state/prepare/scratch/token-key";
        assert.ok(shell.file("data/flags")!.includes(`sign-method=HS256,priv-key=${shell.folder}/${key},ttl=-1h`));
        const request = (method: string, revision: string, body: object) => {
            const claims = ['{"alg":"HS256","typ":"JWT"}', `{"username":"root","revision":${revision}}`]
                .map((part) => Buffer.from(part).toString("base64url"))
                .join(".");
            const signature = createHmac("sha256", shell.file(key)!).update(claims).digest("base64url");
            const json = JSON.stringify(body);
            return `${method} HTTP/1.1\r\nHost: etcd\r\nAuthorization: ${claims}.${signature}\r\nContent-Length: ${json.length}\r\n\r\n${json}`;
        };
        const requests = shell.file("data/requests")!;
        assert.ok(requests.includes(request("auth/user/add", "1e15", { name: "root", password: 'a "b"' })));
        assert.ok(requests.includes(request("kv/range", "12", { key: "AA==", range_end: "AA==", count_only: true })));
        assert.notEqual(prepare().shell.file(key), shell.file(key), "the key must be random");
    });

    it("encodes the token with the alphabet for URLs", () => {
        const shell = step("backup/prepare").with({ QUOTA_BYTES: "1", DESIRED_VERSION: "3.6.1" });
        assert.deepEqual(shell.run("printf '\\373\\377' | root_base64url").out, ["-_8"]);
    });

    it("compacts only a database over the quota, and accepts one that is up to 5% over", () => {
        const sized = (bytes: number) => prepare(`answer() { ok '{"dbSize":"${bytes}"}'; }`);
        assert.doesNotMatch(sized(1000).shell.file("data/requests")!, /compaction|defragment/);
        assert.match(sized(1001).shell.file("data/requests")!, /compaction.*defragment/s);
        assert.deepEqual(sized(1050).result, succeeded());
        assert.match(sized(1051).result.failed!, /^size: /);
    });

    it("deletes the snapshot from which it has read the cluster's users", () => {
        const { shell, fact, result } = prepare(SERVING);
        assert.deepEqual([result, fact("users-from")], [succeeded(), "cluster"]);
        assert.equal(shell.file("work/snapshot.db"), undefined);
    });

    it("waits for the restored member to start, but not for a rejected password or after place.sh has ended", () => {
        const starting = `logged_in() { if [ $slept = 0 ]; then no starting; else cluster "$@"; fi; }`;
        assert.deepEqual(prepare(starting).result, succeeded(["sleep"]));
        assert.deepEqual(prepare("logged_in() { no 'authentication failed'; }").result.out, []);
        assert.deepEqual(prepare("logged_in() { facts_set ended yes; no busy; }").result.out, []);
    });

    it("turns auth off in a second run of etcd, in which no lease has expired yet, and then checks no login", () => {
        const { shell, result } = prepare(`AUTH=off enabled=false; etcd() { echo "$1" >>"$DATA_ROOT/requests"; }`);
        assert.deepEqual([result, shell.file("data/etcdctl")], [succeeded(), "root --endpoints=url"]);
        assert.match(shell.file("data/requests")!, /kv\/range.*--data-dir.*auth\/disable/s);
    });

    it("tells by an anonymous request whether etcd 3.4 has auth on", () => {
        assert.deepEqual(prepare(`${ETCD_34} enabled=false`).result, succeeded());
        assert.deepEqual(prepare(`${ETCD_34} AUTH=off; anonymous() { :; }`).result, succeeded());
        assert.equal(prepare(`${ETCD_34} anonymous() { no busy; }`).result.failed, "login: busy");
    });

    const DAMAGE = `dd if=/dev/zero of="$PREPARED_DATABASE" bs=1k count=1 conv=notrunc 2>/dev/null`;
    const NEW_CLIENT = `mkdir "$SECRETS_DIR/clients"; echo 'user app word' >"$SECRETS_DIR/clients/list";`;
    for (const [what, code, why] of [
        ["the source is from a newer etcd", "DESIRED_VERSION=3.4.1", /^version: .*Set version to a release of 3\.5 /],
        ["the snapshot cannot be read", 'etcdutl() { no "Error: $2"; }', /^restore: .*read: Error: status\. Choose/],
        ["it cannot be restored", "restore() { no 'Error: bad'; }", /^restore: .*snapshot: Error: bad\. Choose/],
        ["its users cannot be read", "restore() { :; }", /^restore: cannot read the source's users/],
        ["etcd crashes on it", "answer() { :; }; kill() { wait; false; }", /^restore: .*start: panic: bad page/],
        ["the alarms cannot be read", "answer() { echo denied; }; kill() { :; }", /^restore: .*within 300 s: denied/],
        ["the Secret has no password", ': >"$PASSWORD_FILE"', /^login: .*has no password/],
        ["etcd refuses the password", refusing("auth/user/add"), /^login: .*password: refused/],
        ["etcd reports no size", refusing("maintenance/status"), /^restore: cannot read the size .*: refused/],
        ["the compaction fails", refusing("kv/compaction"), /^restore: cannot compact .*: refused/],
        ["the defragmentation fails", refusing("maintenance/defragment"), /^restore: cannot defragment .*: refused/],
        ["the keys cannot be counted", refusing("kv/range"), /^restore: cannot count .*: refused/],
        ["etcd has not stored a client", NEW_CLIENT, /^login: .*changes to role "client:app", user "app"\. /],
        [
            "etcd dies while it sets the users",
            `${NEW_CLIENT} answer() { if ! grep -q client:app "$DATA_ROOT/requests"; then ok; fi; }`,
            /^login: cannot set the users and roles: no answer from etcd$/,
        ],
        [
            "the prepared users cannot be read",
            `answer() { ok; if [ "$1" = kv/range ]; then ${DAMAGE}; fi; }`,
            /^restore: cannot read the users of the prepared data/,
        ],
        ...["--from-key", "endpoint status", "auth status", "role list", "user list"].map(
            (args) => [`the cluster fails on ${args}`, clusterFailing(args), /^login: cannot read .*: busy/] as const,
        ),
        ["the cluster gives no snapshot", clusterFailing("snapshot save"), /^login: cannot keep .*: busy.*--users$/],
        [
            "the cluster's snapshot is damaged",
            `${SERVING} logged_in() { cluster "$@"; : >"$SNAPSHOT"; }`,
            /^login: cannot keep .*snapshot cannot be read/,
        ],
        ["the restored member never answers", "logged_in() { no busy; }", /^login: busy/],
        ["root cannot log in", clusterFailing("user get"), /^login: user root cannot log in: busy/],
        ["auth is on, but should be off", "AUTH=off", /^login: auth is on, and should be off/],
        [
            "auth cannot be turned off",
            `AUTH=off; answer() { if [ -n "$(facts_get keys)" ] && [ "$1" = auth/disable ]; then refuse; else ok; fi; }`,
            /^login: cannot turn auth off: refused/,
        ],
    ] as const) {
        it(`tells place.sh when ${what}`, () => {
            const { result } = prepare(code);
            assert.deepEqual([result.status, result.checked], [1, undefined]);
            assert.match(result.failed!, why);
        });
    }
});
