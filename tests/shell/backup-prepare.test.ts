// backup/prepare.sh, with a stubbed temporary etcd.
import assert from "assert";
import { createHmac } from "crypto";

import { clock, CONTENT, SAVED, step } from "../support/shell/backup-step";

/** A healthy backup with this stack's password, except for the stubs that `code` replaces. */
function prepare(code = "", facts: Record<string, string> = { downloaded: "yes", fetched: "yes" }) {
    const shell = step("backup/prepare", { sha256: SAVED.sha256, ...facts });
    const { status, out } = shell.has("work/snapshot.db", CONTENT).has("secrets/root-password/password", 'a "b"').run(`
        ${clock(150)}
        exec 3>&1
        timeout() { if [ "$1" = -k ]; then shift 2; fi; shift; "$@"; }
        no() { echo "$1" >&2; return 1; }
        etcdutl() { mkdir "$WORK_DIR/proof"; }
        etcd() { echo "$*" >"$DATA_ROOT/flags"; echo 'panic: bad page'; }
        kill() { wait; if [ "$1" = -9 ]; then echo stops >&3; fi; }
        etcdctl() {
            case "$*" in
                *' get '*) login ;;
                *'user delete root') delete_root ;;
                *'alarm disarm') disarm ;;
                *'snapshot save'*) save ;;
            esac
        }
        login() { :; }
        old_password() { [ -e "$DATA_ROOT/request" ] || no 'authentication failed'; }
        delete_root() { no 'etcdserver: user name is empty'; }
        disarm() { :; }
        save() { echo saves >&3; echo corrected >"$SNAPSHOT"; }
        root_write_request() { printf '%s\\n' "$1" "$(root_token)" "$2"; }
        nc() { echo resets >&3; cat >"$DATA_ROOT/request"; echo 'HTTP/1.0 200 OK'; }
        ${code}
        main`);
    const fact = (key: string) =>
        [...shell.file("work/facts")!.matchAll(new RegExp(`^${key} (.*)$`, "gm"))].at(-1)?.[1];
    const result = { status, out, prepared: fact("prepared"), failed: fact("failed"), sha256: fact("sha256") };
    return { shell, fact, result };
}
/** A snapshot that was saved again has no known hash. */
const prepared = (out: string[]) => ({
    status: 0,
    out,
    prepared: "yes",
    failed: undefined,
    sha256: out.includes("saves") ? "" : SAVED.sha256,
});
function failure(code: string) {
    const { result } = prepare(code);
    assert.deepEqual([result.status, result.prepared], [1, undefined]);
    return result.failed;
}
const OLD_PASSWORD = "login() { old_password; }";
/** The backup has auth off and a root user. */
const UNUSED_ROOT = 'delete_root() { echo "deletes root${ETCDCTL_USER:+ as $ETCDCTL_USER}" >&3; }';
const ALARM = "disarm() { echo 'memberID:1 alarm:NOSPACE'; }";

describe("preparing a backup for a restore", () => {
    it("leaves a healthy backup as it is, and removes the temporary etcd", () => {
        const { shell, fact, result } = prepare();
        assert.deepEqual(result, prepared(["stops"]));
        assert.deepEqual(
            [shell.file("work/snapshot.db"), shell.file("work/proof"), fact("begun-prepare")],
            [CONTENT, undefined, "yes"],
        );
    });

    it("waits for the download", () => {
        const { result } = prepare(clock(1, "facts_set downloaded yes; facts_set fetched yes"), {});
        assert.deepEqual(result, prepared(["sleep", "stops"]));
    });

    it("starts etcd while fetch.sh hashes the file, and changes nothing until the hash has matched", () => {
        const code = `${ALARM}; etcdutl() { echo restores >&3; }; ${clock(1, "facts_set fetched yes")}`;
        assert.deepEqual(
            prepare(code, { downloaded: "yes" }).result,
            prepared(["restores", "sleep", "saves", "stops"]),
        );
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

    it("replaces another root password, with a JWT that the temporary etcd's key signs", () => {
        const { shell, result } = prepare(OLD_PASSWORD);
        assert.deepEqual(result, prepared(["resets", "saves", "stops"]));

        const keyFile = `${shell.folder}/state/prepare/scratch/token-key`;
        assert.ok(
            shell
                .file("data/flags")!
                .endsWith(` --quota-backend-bytes=-1 --auth-token=jwt,sign-method=HS256,priv-key=${keyFile}`),
        );
        const claims = ['{"alg":"HS256","typ":"JWT"}', '{"username":"root","revision":1e15}']
            .map((part) => Buffer.from(part).toString("base64url"))
            .join(".");
        const signature = createHmac("sha256", shell.file("state/prepare/scratch/token-key")!)
            .update(claims)
            .digest("base64url");
        assert.deepEqual(shell.file("data/request")!.split("\n"), [
            "auth/user/changepw",
            `${claims}.${signature}`,
            JSON.stringify({ name: "root", password: 'a "b"' }),
        ]);
        const key = "state/prepare/scratch/token-key";
        assert.notEqual(prepare(OLD_PASSWORD).shell.file(key), shell.file(key), "the key must be random");
        assert.equal(shell.file("work/snapshot.db"), "corrected");
    });

    it("encodes the token with the alphabet for URLs", () => {
        assert.deepEqual(step("backup/prepare").run("printf '\\373\\377' | root_base64url").out, ["-_8"]);
    });

    it("deletes the root user of a backup with auth off, so that the members can enable auth", () => {
        assert.deepEqual(prepare(UNUSED_ROOT).result, prepared(["deletes root", "saves", "stops"]));
    });

    it("leaves a backup with auth off as it is if it has no root user, or if this stack has auth off too", () => {
        for (const code of ["delete_root() { no 'etcdserver: user name not found'; }", `${UNUSED_ROOT}; AUTH=off`]) {
            assert.deepEqual(prepare(code).result, prepared(["stops"]), code);
        }
    });

    it("saves a new snapshot after it has disarmed an alarm", () => {
        assert.deepEqual(prepare(ALARM).result, prepared(["saves", "stops"]));
    });

    for (const [what, code, why] of [
        [
            "the snapshot cannot be restored",
            "etcdutl() { no 'Error: bad hash'; }",
            "restore: cannot restore the downloaded snapshot: Error: bad hash. Choose another backup",
        ],
        [
            "etcd crashes on it",
            "login() { no unreachable; }; kill() { wait; return 1; }",
            "restore: the restored etcd failed to start: panic: bad page. Choose another backup",
        ],
        [
            "etcd refuses the new password",
            `${OLD_PASSWORD}; nc() { echo refused; }`,
            "login: cannot replace the root password in the backup: refused. The password must have at most 72 bytes",
        ],
        [
            "the new password does not work",
            "login() { no 'authentication failed'; }",
            "login: the backup still rejects this stack's root password: authentication failed",
        ],
        [
            "etcd does not say whether it has deleted root",
            "delete_root() { no 'deadline exceeded'; }",
            "login: cannot check the root user in the backup: deadline exceeded",
        ],
        [
            "the alarms cannot be disarmed",
            "disarm() { no denied; }",
            "restore: cannot disarm the alarms in the backup: denied",
        ],
        [
            "the new snapshot cannot be saved",
            `${ALARM}; save() { no full; }`,
            "restore: cannot save the corrected backup: full",
        ],
    ] as const) {
        it(`tells place.sh when ${what}`, () => {
            assert.equal(failure(code), why);
        });
    }
});
