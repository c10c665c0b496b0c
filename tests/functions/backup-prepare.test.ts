// backup/prepare.sh, with a stubbed temporary etcd.
import assert from "node:assert/strict";
import { createHmac } from "crypto";

import { clock, step } from "../support/shell/backup-step";

/** A healthy backup with auth on, except for the stubs that `code` replaces. */
function prepare(code = "", facts: Record<string, string> = { downloaded: "yes", fetched: "yes" }) {
    const shell = step("backup/prepare", { request: "1 nonce b.db", ...facts });
    const { status, out } = shell.has("work/snapshot.db").has("secrets/root-password/password", 'a "b"').run(`
        ${clock(150)}
        exec 3>&1
        timeout() { if [ "$1" = -k ]; then shift 2; fi; shift; "$@"; }
        no() { echo "$1" >&2; return 1; }
        date() { echo 1767225602; }
        wal=$WORK_DIR/proof/member/wal
        etcdutl() { if [ "$2" = status ]; then echo 'a, 7, 1, 2 kB'; else echo "$*" >"$DATA_ROOT/restore"; restore; fi; }
        restore() { mkdir -p "$wal"; truncate -s 3M "$wal/0.wal" "$wal/0.tmp"; seq 200000 >"$wal/1.wal"; }
        etcd() { echo "$*" >"$DATA_ROOT/flags"; printf '%s\\n' 'etcd Version: 3.6.1' 'panic: bad page'; }
        kill() { wait; }
        step_stop_child() { wait; echo stops; }
        etcdctl() { if [ -n "\${ETCDCTL_USER:-}" ]; then echo 'logs in' >&3; fi; shift 3; anonymous "$@"; }
        anonymous() { no 'etcdserver: user name is empty'; }
        root_write_request() { printf '%s\\n' "$1" "$(root_token)" "$2"; }
        nc() {
            case $(tee "$DATA_ROOT/request") in
                *changepw*) echo resets >&3; change_password ;;
                *DEACTIVATE*) echo disarms >&3; ok ;;
                *) alarms ;;
            esac
        }
        ok() { echo 'HTTP/1.0 200 OK'; }
        change_password() { ok; }
        alarms() { ok; }
        ${code}
        main`);
    const fact = (key: string) =>
        [...shell.file("work/facts")!.matchAll(new RegExp(`^${key} (.*)$`, "gm"))].at(-1)?.[1];
    return { shell, fact, result: { status, out, prepared: fact("prepared"), failed: fact("failed") } };
}
const prepared = (out: string[]) => ({ status: 0, out, prepared: "yes", failed: undefined });
function failure(code: string) {
    const { result } = prepare(code);
    assert.deepEqual([result.status, result.prepared], [1, undefined]);
    return result.failed;
}
/** The backup has auth off and a root user. */
const UNUSED_ROOT = 'anonymous() { if [ "$1" = user ]; then echo "$*" >&3; fi; }';

describe("preparing a backup for a restore", () => {
    it("creates the data directory of the requested member, without a login", () => {
        const { shell, fact, result } = prepare();
        assert.deepEqual(result, prepared(["resets", "stops"]));
        assert.match(
            shell.file("data/restore")!,
            /--initial-cluster=set-1=http:\/\/set-1\..*-token=token 1 nonce b\.db --bump-revision=99993 --mark-compacted/,
        );
        assert.deepEqual([shell.file("work/snapshot.db"), fact("minor")], [undefined, "3.6"]);
        assert.match(prepare("facts_set high-revisions yes").shell.file("data/restore")!, /=1767225601999993 /);
    });

    it("takes the revision from the manifest if that has one", () => {
        assert.match(prepare("facts_set revision 20").shell.file("data/restore")!, /--bump-revision=99980 /);
    });

    it("cuts only preallocated space from the WAL", () => {
        const { shell } = prepare();
        const wal = (name: string) => shell.file(`work/proof/member/wal/${name}`);
        assert.deepEqual([wal("0.wal")!.length, wal("0.tmp"), wal("1.wal")!.slice(-6)], [2 ** 20, undefined, "200000"]);
    });

    it("waits for the download, and starts etcd only once the hash has matched", () => {
        const onSleep = `if [ -e "$wal" ]; then facts_set fetched yes; else facts_set downloaded yes; fi`;
        assert.deepEqual(prepare(clock(1, onSleep), {}).result, prepared(["sleep", "sleep", "resets", "stops"]));
    });

    it("leaves the report to fetch.sh when the hash does not match, whether or not etcdutl notices", () => {
        for (const code of ["", "etcdutl() { no 'Error: bad hash'; }"]) {
            const { result } = prepare(`${code}${clock(1, "facts_set ended yes")}`, { downloaded: "yes" });
            assert.deepEqual(result, { ...prepared(["sleep"]), prepared: undefined }, code);
        }
    });

    it("ends without a failure when place.sh has ended", () => {
        assert.deepEqual(prepare("", { ended: "yes" }).result, { ...prepared([]), prepared: undefined });
    });

    it("sets the root password, with a JWT that the temporary etcd's key signs", () => {
        const { shell } = prepare();
        const key = "state/prepare/scratch/token-key";
        const flags = ` --quota-backend-bytes=-1 --auth-token=jwt,sign-method=HS256,priv-key=${shell.folder}/${key}`;
        assert.ok(shell.file("data/flags")!.endsWith(flags));
        const claims = ['{"alg":"HS256","typ":"JWT"}', '{"username":"root","revision":1e15}']
            .map((part) => Buffer.from(part).toString("base64url"))
            .join(".");
        const signature = createHmac("sha256", shell.file(key)!).update(claims).digest("base64url");
        assert.deepEqual(shell.file("data/request")!.split("\n"), [
            "auth/user/changepw",
            `${claims}.${signature}`,
            JSON.stringify({ name: "root", password: 'a "b"' }),
        ]);
        assert.notEqual(prepare().shell.file(key), shell.file(key), "the key must be random");
    });

    it("encodes the token with the alphabet for URLs", () => {
        assert.deepEqual(step("backup/prepare").run("printf '\\373\\377' | root_base64url").out, ["-_8"]);
    });

    it("deletes the root user of a backup with auth off, unless this stack has auth off too", () => {
        assert.deepEqual(prepare(UNUSED_ROOT).result, prepared(["user delete root", "stops"]));
        assert.deepEqual(prepare(`${UNUSED_ROOT}; AUTH=off`).result, prepared(["user list", "stops"]));
        assert.deepEqual(prepare("AUTH=off").result, prepared(["resets", "stops"]));
    });

    it("tells the member if the data has auth off", () => {
        assert.equal(prepare(UNUSED_ROOT).shell.file("work/proof/unprotected"), "yes");
        assert.equal(prepare().shell.file("work/proof/unprotected"), undefined);
    });

    it("disarms an alarm", () => {
        const code = `alarms() { ok; echo '{"alarms":[{"memberID":"1","alarm":"NOSPACE"}]}'; }`;
        assert.deepEqual(prepare(code).result, prepared(["disarms", "resets", "stops"]));
    });

    for (const [what, code, why] of [
        [
            "the snapshot cannot be read",
            'etcdutl() { no "Error: $2"; }',
            /^restore: .*snapshot: Error: status\. Choose/,
        ],
        ["it cannot be restored", "restore() { no 'Error: bad'; }", /^restore: .*snapshot: Error: bad\. Choose/],
        [
            "etcd crashes on it",
            "alarms() { :; }; kill() { wait; return 1; }",
            /^restore: .*failed to start: panic: bad page/,
        ],
        ["the alarms cannot be read", "alarms() { echo denied; }", /^restore: .*within 300 s: denied/],
        ["etcd refuses the password", "change_password() { echo refused; }", /^login: .*: refused/],
        ["etcd does not say whether it has deleted root", "anonymous() { no timeout; }", /^login: .*: timeout/],
    ] as const) {
        it(`tells place.sh when ${what}`, () => assert.match(failure(code)!, why));
    }
});
