// The Jobs that run before a migration changes the StatefulSet: scripts/migration/, and the capacity check that they share.
import assert from "node:assert/strict";
import * as path from "path";

import { Shell } from "../support/shell/functions";
import { sleepsUpTo } from "../support/shell/stubs";

const MI = 2 ** 20;
const TARGET = "1Gi@fast";

const storageCheck = (env: Record<string, string> = {}) =>
    new Shell(["migration/check-storage"]).with({
        ...{ STORAGE_MIGRATION: TARGET, TEST_VOLUME: "set-test", DESIRED_REPLICAS: "3" },
        ...{ NEW_QUOTA_BYTES: String(100 * MI), NEW_VOLUME_BYTES: String(1024 * MI), ...env },
    });

describe("the capacity check", () => {
    /** `sizes` are the databases' sizes as the metrics print them, by ordinal. Other members do not answer. */
    function problem(sizes: (number | string | undefined)[], env: Record<string, string> = {}): string[] {
        const answers = sizes.map((size, i) =>
            size === undefined ? "" : `http://set-${i}.*:2381/metrics) size=${size} ;;`,
        );
        const { status, out } = storageCheck(env).run(`
            etcd_http_get() {
                case $1 in ${answers.join(" ")} *) return 1 ;; esac
                echo "# HELP etcd_mvcc_db_total_size_in_bytes Total size"
                echo "etcd_mvcc_db_total_size_in_bytes $size"
                echo "process_virtual_memory_bytes 9e+09"
            }
            capacity_problem 3`);
        assert.equal(status, 0);
        return out;
    }

    it("accepts up to 90% of the new quota", () => {
        assert.deepEqual(problem([90 * MI, 90 * MI, 90 * MI]), []);
        assert.deepEqual(problem([MI, MI, 90 * MI + 1]), [
            "the database of set-2 has 90Mi, more than 90% of the new quota of 100Mi",
        ]);
    });

    it("needs space for the database twice, and 192Mi more", () => {
        const small = { NEW_VOLUME_BYTES: String(256 * MI) };
        assert.deepEqual(problem([32 * MI], small), []);
        assert.deepEqual(problem([32 * MI + 1], small), [
            "the database of set-0 has 32Mi, too much for a volume of 256Mi",
        ]);
    });

    it("reads exponent notation and sizes above 4Gi", () => {
        const large = { NEW_QUOTA_BYTES: String(8192 * MI), NEW_VOLUME_BYTES: String(10240 * MI) };
        assert.deepEqual(problem(["6.442450944e+09"], large), [
            "the database of set-0 has 6144Mi, too much for a volume of 10240Mi",
        ]);
    });

    it("reports only the first problem, and skips members that are down or surplus", () => {
        assert.deepEqual(problem([undefined, 95 * MI, 99 * MI]), [
            "the database of set-1 has 95Mi, more than 90% of the new quota of 100Mi",
        ]);
        assert.deepEqual(problem([MI, undefined, MI, 99 * MI]), []);
    });
});

describe("the storage check", () => {
    const RECORDED = `record storage-migration ${TARGET}`;
    const ORPHANED = "delete statefulset set --cascade=orphan --wait=false";
    const NO_CLASS = 'storageclass.storage.k8s.io "fast" not found';

    interface World {
        /** The StatefulSet's replicas and the annotation of its PVC template, or "" if it does not exist. */
        live?: string;
        /** Seconds at which the test volume is written to and the StatefulSet becomes readable. */
        writtenAt?: number;
        readableAt?: number;
        /** How long the deletion of the StatefulSet takes. */
        deletionSeconds?: number;
        /** The test PVC's latest warning. */
        warning?: string;
        code?: string;
    }

    /** Runs the Job. `changes` lists its writes in order, and `seconds` is how long it took. */
    function check(world: World = {}, env: Record<string, string> = {}) {
        const { live = "3 ", writtenAt = 0, readableAt = 0, deletionSeconds = 0, warning = "", code = "" } = world;
        const event = warning && `7 PersistentVolumeClaim set-test uid ProvisioningFailed ${JSON.stringify(warning)}`;
        const shell = storageCheck(env).has("state/events", event);
        const { status, out } = shell.run(`
            ${sleepsUpTo(1000)}
            trap 'echo $CLOCK >"$STATE_DIR/seconds"' EXIT
            exec 3>&1
            GONE_AT=9999
            observe_events() { :; }
            event_report_status() { cp "$STATE_DIR/status" "$STATE_DIR/reported"; }
            event_emit() { echo "$*" >"$STATE_DIR/emitted"; }
            etcd_http_get() { return 1; }
            cluster_state_set() { echo "record $*"; }
            delete() { echo "$*" >&3; if [ $GONE_AT = 9999 ]; then GONE_AT=$((CLOCK + ${deletionSeconds})); fi; }
            kube() {
                case "$1 $2 $3" in
                    'get job set-test') if [ $CLOCK -ge ${writtenAt} ]; then printf 1; fi ;;
                    'get statefulset set')
                        if [ $CLOCK -lt ${readableAt} ]; then KUBE_ERROR=unreachable; return 1; fi
                        if [ $CLOCK -lt $GONE_AT ]; then printf '${live}'; fi
                        ;;
                    'get configmap '*) printf '%s' "\${SAFETY:-|}" ;;
                    *) case $* in *--dry-run=server) may_delete ;; *) delete "$@" ;; esac ;;
                esac
            }
            may_delete() { :; }
            ${code}
            main`);
        return {
            status,
            changes: [...new Set(out)],
            seconds: Number(shell.file("state/seconds")),
            verdict: shell.file("state/verdict") ?? "",
            reported: shell.file("state/reported"),
            emitted: shell.file("state/emitted"),
        };
    }

    /** Asserts that the Job fails for this reason after these changes, and returns the seconds that it took. */
    function assertFails(result: ReturnType<typeof check>, reason: string, changes: string[] = []): number {
        assert.deepEqual([result.status, result.changes], [1, changes]);
        assert.equal(
            result.verdict.split(". No volume was replaced.")[0],
            `the storage migration did not start: ${reason}`,
        );
        assert.equal(result.emitted, `Warning Failed ${result.verdict}`);
        return result.seconds;
    }

    it("keeps the volumes while one has a rollback's safety copy that is not saved", () => {
        for (const SAFETY of ["n file|", "n store cluster=a1|earlier backup:b"]) {
            const { status, changes, verdict } = check({}, { SAFETY });
            assert.deepEqual([status, changes], [1, []]);
            assert.match(verdict, /snapshot save \S+ --safety-copy/);
        }
        assert.equal(check({}, { SAFETY: "n store cluster=a1|n backup:b" }).status, 0);
    });

    it("records the migration, and then deletes the StatefulSet without its pods", () => {
        for (const live of ["3 ", "3 1Gi@slow", "3 1Gi@fast+abcdef", "1 "]) {
            const { status, changes, verdict } = check({ live });
            assert.deepEqual([status, changes, verdict], [0, [RECORDED, ORPHANED], ""], live);
        }
    });

    it("deletes no StatefulSet that is absent or already has the new template", () => {
        for (const live of ["", `3 ${TARGET}`]) {
            const { status, changes } = check({ live });
            assert.deepEqual([status, changes], [0, [RECORDED]], live);
        }
    });

    it("records nothing if it would not be allowed to delete the StatefulSet", () => {
        const code = "may_delete() { KUBE_ERROR=denied; return 1; }";
        assertFails(check({ code }), "cannot delete the StatefulSet: denied");
    });

    it("succeeds only once the StatefulSet is gone, because Pulumi would delete it with its pods", () => {
        const slow = check({ deletionSeconds: 20 });
        assert.deepEqual([slow.status, slow.seconds], [0, 20]);
        const stuck = check({ deletionSeconds: 900 });
        assertFails(stuck, "cannot delete the StatefulSet: it is still being deleted", [RECORDED, ORPHANED]);
        const refused = check({ code: "delete() { KUBE_ERROR=Forbidden; return 1; }" });
        assertFails(refused, "cannot delete the StatefulSet: Forbidden", [RECORDED]);
    });

    it("does not take an unreadable StatefulSet for a deleted one", () => {
        const code = `cluster_state_set() { kube() { KUBE_ERROR=unreachable; echo "$1" >&3; return 1; }; }`;
        assertFails(check({ code }), "cannot delete the StatefulSet: unreachable", ["get"]);
    });

    it("waits five minutes for the API server", () => {
        const late = check({ readableAt: 300 });
        assert.deepEqual([late.status, late.changes], [0, [RECORDED, ORPHANED]]);
        assert.equal(assertFails(check({ readableAt: 301 }), "cannot read the StatefulSet: unreachable"), 300);
    });

    it("keeps the StatefulSet if the migration cannot be recorded", () => {
        const code = "cluster_state_set() { KUBE_ERROR=Forbidden; return 1; }";
        assertFails(check({ code }), "cannot write ConfigMap marker: Forbidden");
    });

    it("refuses a scale-down in the same update", () => {
        assertFails(
            check({ live: "4 " }),
            "the StatefulSet has 4 replicas, and 3 are configured. Scale down before or after the migration",
        );
    });

    it("refuses a database that does not fit", () => {
        const code = `etcd_http_get() { case $1 in *set-4.*) echo etcd_mvcc_db_total_size_in_bytes ${99 * MI} ;; esac; }`;
        assertFails(
            check({ code }, { DESIRED_REPLICAS: "5" }),
            "the database of set-4 has 99Mi, more than 90% of the new quota of 100Mi. Delete keys and defragment, or raise storageSize or quotaBackendBytes",
        );
    });

    it("waits five minutes for the test volume, and reports why", () => {
        const late = check({ writtenAt: 100, warning: "no capacity" });
        assert.deepEqual([late.status, late.changes], [0, [RECORDED, ORPHANED]]);
        assert.equal(late.reported, "waiting: the test volume is not provisioned and written to yet: no capacity");
        const timeout = "the test volume was not provisioned and written to within 300 s";
        assert.equal(assertFails(check({ writtenAt: 900, warning: "no capacity" }), `${timeout}: no capacity`), 300);
        assertFails(check({ writtenAt: 900 }), `${timeout}: see kubectl -n default describe pod -l job-name=set-test`);
    });

    it("waits only 30 s for a missing StorageClass", () => {
        assert.equal(check({ writtenAt: 30, warning: NO_CLASS }).status, 0);
        const missing = check({ writtenAt: 900, warning: NO_CLASS });
        assert.equal(assertFails(missing, `the test volume cannot be provisioned: ${NO_CLASS}`), 30);
    });
});

describe("the write test of the new storage", () => {
    function write(directory: string, code = "") {
        const shell = new Shell(["migration/test-volume"]);
        const { status, out } = shell.with({ TEST_DIR: path.join(shell.folder, directory) }).run(`${code}\nmain`);
        return { status, out, left: shell.file("data/write-test") };
    }

    it("writes 8Mi, and removes them", () => {
        const measure = 'rm() { wc -c <"$1"; command rm "$1"; }';
        assert.deepEqual(write("data", measure), { status: 0, out: [String(8 * MI)], left: undefined });
    });

    it("fails if the file cannot be written or flushed", () => {
        assert.equal(write("missing").status, 1);
        assert.equal(write("data", 'dd() { command dd "$@"; case $* in *conv=fsync*) return 1 ;; esac; }').status, 1);
    });
});

describe("the check of the new certificate's Secret", () => {
    const PEM = "-----BEGIN CERTIFICATE-----";
    const COMPLETE = { "ca.crt": PEM, "tls.crt": PEM, "tls.key": "-----BEGIN PRIVATE KEY-----" };

    function check(files: Record<string, string>) {
        const shell = new Shell(["migration/check-secret"]);
        Object.entries(files).forEach(([key, text]) => shell.has(`secrets/${key}`, text));
        const { status } = shell
            .with({ SECRET_NAME: "mine", SECRET_DIR: path.join(shell.folder, "secrets") })
            .run("main");
        return [status, shell.file("state/verdict")?.split(". No member was changed.")[0]];
    }

    it("passes with a CA, a certificate and a key", () => {
        assert.deepEqual(check(COMPLETE), [0, undefined]);
    });

    it("names every key that is missing or holds no PEM data", () => {
        const failure = (keys: string) => [1, `Secret mine does not exist, or has no PEM data in: ${keys}`];
        assert.deepEqual(check({}), failure("ca.crt tls.crt tls.key"));
        for (const key of Object.keys(COMPLETE)) {
            assert.deepEqual(check({ ...COMPLETE, [key]: "LS0tLS1CRUdJTg==" }), failure(key));
        }
    });
});
