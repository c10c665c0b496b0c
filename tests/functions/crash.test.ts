// What a crash is blamed on, and when corrupt data may be quarantined. The log lines are etcd's own, shortened.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const fatal = (msg: string, error: string) => JSON.stringify({ level: "fatal", msg, error, stacktrace: "main" });
const CRC = fatal("discovery failed", "walpb: crc mismatch: expected: eece3ba9 computed: c1871d31");
const BBOLT = "go.etcd.io/bbolt.(*Tx).page(...)";
const NOT_JOINED = fatal("discovery failed", "incompatible with current running cluster");
const TOO_HIGH = JSON.stringify({ level: "warn", msg: "cluster version of remote member is not compatible; too high" });
const TOO_HIGH_IN_3_4 = "2026-01-01 00:00:00.000000 W | etcdserver: the running cluster version(3.5.0) is higher";

describe("the cause of a crash", () => {
    const causeOf = (log: string, status = 1, code = "") =>
        new Shell(["member/start"])
            .has("log", log)
            .run(`crash_relay_log <"$STATE_DIR/../log"\n${code}\ncrash_cause ${status}`);

    for (const [cause, log] of [
        ["corrupt", CRC],
        ["corrupt", '2026-01-01T00:00:00.000Z\tfatal\tetcd.go:183\tdiscovery failed\t{"error": "walpb: crc mismatch"}'],
        ["corrupt", "2026-01-01 00:00:00.000000 C | etcdmain: walpb: crc mismatch"],
        ["corrupt", `fatal error: fault\n\ngoroutine 1 [running]:\n${BBOLT}`],
        ["unknown", `2026/01/01 00:00:00 http: panic serving 127.0.0.1:1: nil\ngoroutine 8 [running]:\n${BBOLT}`],
        ["corrupt", `http: panic serving\ngoroutine 8 [running]:\npanic: page 3\n\ngoroutine 1 [running]:\n${BBOLT}`],
        ["unknown", `fatal error: concurrent map writes\n\ngoroutine 1 [running]:\nmain.f()\n\ngoroutine 2:\n${BBOLT}`],
        ["unknown", JSON.stringify({ level: "warn", msg: "apply request took too long", request: CRC })],
        ["unknown", fatal("failed to open database", "timeout")],
        ["unknown", fatal("failed to open WAL", "open /var/run/etcd/default.etcd/member/wal: too many open files")],
        ["corrupt", JSON.stringify({ level: "panic", caller: "schema/auth_users.go:60", msg: "failed to unmarshal" })],
        ["memory", `fatal error: runtime: out of memory\n\ngoroutine 1 [running]:\n${BBOLT}`],
        ["disk", fatal("failed to repair WAL", "write 0.wal.broken: no space left on device")],
        ["disk", fatal("failed to read WAL, cannot be repaired", "read 0.wal: input/output error")],
        ["flag", JSON.stringify({ level: "warn", msg: "failed to verify flags", error: "invalid value" })],
        ["version", fatal("discovery failed", 'cannot create migration plan: version "3.7.0" is not supported')],
        ["version", fatal("invalid downgrade; server version is lower than determined cluster version", "")],
        ["version", `${TOO_HIGH}\n${NOT_JOINED}`],
        ["version", `${TOO_HIGH_IN_3_4}\n${NOT_JOINED}`],
        // Without such a warning, no member has answered.
        ["unknown", NOT_JOINED],
        ["inconsistent", fatal("discovery failed", "a0 found data inconsistency with peers")],
    ] as const) {
        it(`is ${cause} for ${log.replaceAll(/\s+/g, " ").slice(0, 110)}`, () => {
            const { out, said } = causeOf(log);
            assert.deepEqual(out, [cause]);
            assert.equal(said, `${log}\n`, "the container's log is not etcd's");
        });
    }

    // Each error matches only one pattern of its cause.
    for (const [cause, errors] of Object.entries({
        memory: ["mmap: cannot allocate memory"],
        disk: ["write db: disk quota exceeded", "open db: read-only file system", "open db: permission denied"],
        flag: ["conflicting environment variable is shadowed", "unexpected TLS cipher suite", "unrecognized level: x"],
        version: ["failed to validate schema", "cannot create migration plan", "version 3.7.0 is not supported"],
        unknown: [
            "open member/wal: not a directory",
            "open 0.wal: interrupted system call",
            "failed to read WAL: too many open files",
        ],
        corrupt: [
            "wal: max entry size limit exceeded",
            "proto: illegal wireType 7",
            "failed to read WAL, cannot be repaired",
            "failed to repair WAL",
            "cannot use none as id",
            "tocommit(9) is out of range [lastIndex(4)]. Was the raft log corrupted, truncated, or lost?",
            "a0 state.commit 9 is out of range [0, 4]",
            "snap: snapshot file doesn't exist",
            "consistent index of the backend is missing",
            "invalid database",
            "checksum error",
            "file size too small",
        ],
    })) {
        for (const error of errors) {
            it(`is ${cause} for the error "${error}"`, () => {
                assert.deepEqual(causeOf(fatal("startup failed", error)).out, [cause]);
            });
        }
    }

    it("is never corruption after a kill or on an unwritable volume", () => {
        assert.deepEqual(causeOf(CRC, 137).out, ["memory"]);
        assert.deepEqual(causeOf(CRC, 1, "volume_test_write() { return 1; }").out, ["disk"]);
    });
});

describe("the message about a crash", () => {
    const member = () => new Shell(["member/start"]).with({ MEMORY_LIMIT_MIB: "512" });
    const message = (cause: string, shell = member().has("state/fatal", fatal("failed", "why"))) =>
        shell.run(`crash_message ${cause} 2`).out.join();

    for (const [cause, expected] of [
        ["memory", /out of memory: the limit is 512Mi\. The data is safe\. Raise resources\.limits\.memory/],
        ["disk", /cannot be written \(failed: why\)\. The data is safe\. .*raise storageSize/],
        ["flag", /rejects a flag \(failed: why\)\. The data is safe\. Correct etcdFlags/],
        ["version", /incompatible .* \(failed: why\)\. The data is safe\. Revert version/],
        ["inconsistent", /one member differs from the rest\. Nothing was changed\. .*'Alarm CORRUPT'/],
        ["corrupt", /is corrupt \(failed: why\)\. Corrupt members are rebuilt one at a time/],
        ["unknown", /status 2 \(failed: why\)\. Nothing was changed\. Read kubectl logs set-0/],
    ] as const) {
        it(`explains the cause ${cause} and the next step`, () => assert.match(message(cause), expected));
    }

    it("quotes only the text of etcd's warning about a version", () => {
        const warning = JSON.stringify({ level: "warn", msg: "too high", "remote-member-id": "a0" });
        assert.match(message("version", member().has("state/fatal", warning)), /members \(too high\)\. The data/);
    });

    it("quotes no error if etcd logged none", () => {
        assert.match(message("unknown", member()), /^CRASHED: etcd exited with status 2\. Nothing/);
    });

    it("blames the disk after three repairs", () => {
        assert.match(
            message("corrupt", member().has("data/repairs", "3")),
            /disk is suspect: delete PVC datadir-set-0/,
        );
    });
});

describe("a crash", () => {
    const report = (shell: Shell, seconds = 1) => shell.run(`crash_report 2 ${seconds}`).status;
    const member = (crashes: string) =>
        new Shell(["member/start"]).has("data/default.etcd/member/wal/0.wal").has("state/crashes", crashes);

    it("ends the container the first three times, and again after ten minutes without one", () => {
        assert.deepEqual([report(member("2")), report(member("3")), report(member("9"), 600)], [2, 0, 2]);
    });

    it("is counted when etcd fails, but not when it was stopped or its member was removed", () => {
        const countAfter = (status: number) => {
            const shell = member("0");
            shell.run(`PAUSE=1 TERMINATING=no; handle_exit ${status} 1`);
            return shell.file("state/crashes");
        };
        assert.deepEqual([2, 143, 0].map(countAfter), ["1 unknown", "0", "0"]);
    });

    it("is not counted when etcd fails while it stops because its member was removed", () => {
        const after = (error: string) =>
            report(
                new Shell(["member/start"])
                    .has("data/default.etcd/member/wal/0.wal")
                    .has("state/fatal", fatal("listener failed", error)),
            );
        assert.deepEqual([after("server is stopping"), after("address already in use")], [0, 2]);
    });

    it("is not counted when a join merely has to be retried", () => {
        const shell = new Shell(["member/start"]);
        assert.deepEqual([report(shell), shell.file("state/crashes")], [0, undefined]);
    });

    it("is counted before the member has any data if its cause is known", () => {
        const shell = new Shell(["member/start"]).has("state/fatal", fatal("failed to verify flags", "invalid value"));
        assert.deepEqual([report(shell), shell.file("state/crashes")], [2, "1 flag"]);
    });
});

describe("corrupt data", () => {
    const corrupt = (causes = "corrupt corrupt") =>
        new Shell(["member/start"], 1)
            .has("state/exited", "1")
            .has("state/crashes", `2 ${causes}`)
            .clusterState("version 7");
    const claims = (shell: Shell, code = "") =>
        shell.succeeds(`disk_ask_cluster() { cluster_state_read; }\n${code}\ncrash_claim_repair`);

    it("is quarantined after two corruption crashes in a row, and the repair is counted on the volume", () => {
        const shell = corrupt().has("data/repairs", "2");
        assert.deepEqual([claims(shell), shell.file("data/repairs"), shell.file("state/crashes")], [true, "3", "2"]);
        assert.deepEqual(
            ["corrupt", "corrupt memory", "disk corrupt"].map((causes) => claims(corrupt(causes))),
            [false, false, false],
        );
    });

    it("is quarantined without shell errors in the log when no member was repaired before", () => {
        const { said } = corrupt().run("disk_ask_cluster() { cluster_state_read; }; crash_claim_repair");
        assert.match(said, /^[^\n]*quarantining it to rejoin as a learner\n$/);
    });

    it("counts as obsolete at the next start", () => {
        const stubs = "disk_ask_cluster() { cluster_state_read; }; data_member_was_removed() { return 1; }";
        assert.equal(corrupt().succeeds(`${stubs}; data_is_obsolete`), true);
    });

    it("stays if the repair cannot be counted on the volume", () => {
        assert.equal(claims(corrupt(), "file_write_durable() { return 1; }"), false);
    });

    it("stays when etcd has run on it since, and was stopped or removed", () => {
        for (const status of ["143", "0", ""]) {
            assert.equal(claims(corrupt().has("state/exited", status)), false, status);
        }
    });

    it("stays without a quorum, at the retry limit, and during a join or a recovery", () => {
        assert.equal(claims(corrupt(), "disk_ask_cluster() { return 1; }"), false);
        assert.equal(claims(corrupt().has("data/repairs", "3")), false);
        assert.equal(claims(corrupt().has("data/joining", "0")), false);
        assert.equal(claims(corrupt().has("data/recovering")), false);
    });

    it("releases the repair claim once its member is up", () => {
        const released = (last: number) =>
            corrupt().clusterState(`repair "${last}"`).run("cluster_state_read; crash_release_repair").out;
        assert.deepEqual([released(1), released(2)], [["cluster_state_set repair "], []]);
    });

    it("is repaired on one member at a time", () => {
        const after = (last: number, code = "etcd_serves() { return 1; }") =>
            claims(corrupt().clusterState("version 7", `repair "${last}"`), code);
        assert.equal(after(2), false);
        assert.equal(after(2, "etcd_serves() { :; }"), true);
        assert.equal(after(1), true, "its own claim");
        assert.equal(after(3), true, "that member was scaled away");
        assert.equal(claims(corrupt(), "cluster_state_set() { return 1; }"), false, "another member claimed first");
    });
});

describe("the rollout", () => {
    const ENDED = 'ended set-0 Error "CRASHED: the volume is full.\\nreason-code: crash-disk\\n"';
    const NEWER = "CRASHED: newer\\nreason-code: crash-unknown";
    const cause = (pod: string, objects: string, probe = "", code = "") =>
        new Shell(["rollout/rollout"])
            .has("state/pods", `0 u0 ${pod}`)
            .has("state/objects", objects)
            .has("state/events", probe && `5 Pod set-0 u0 Unhealthy "Readiness probe failed: ${probe}"`)
            .clusterState("formed id")
            .run(`REVISION=new; cluster_state_read; timeout() { return 1; }\n${code}\ncause_of_pod 0`)
            .out.join();

    it("names a crash by the probe, the termination message, or the kubelet's reason", () => {
        assert.equal(cause("new False yes", ENDED, NEWER), "0 crash final CRASHED: newer");
        assert.equal(cause("new False no", ENDED, "NOT READY"), "0 crash final CRASHED: the volume is full.");
        assert.match(
            cause("new False no", "ended set-0 OOMKilled %!q(<nil>)"),
            /final .*Raise resources\.limits\.memory/,
        );
    });

    it("does not give up over a crash that the new revision may fix, or that is over", () => {
        assert.match(cause("old False no", ENDED), /^0 crash wait /);
        assert.equal(cause("new False yes", ENDED, "no leader", "etcd_http_get() { :; }"), "0 member wait no leader");
    });

    it("reports what a pod is waiting for now, rather than its earlier crash", () => {
        for (const code of ["wait-api", "held-rolled-back", "wait-recovery"]) {
            assert.equal(cause("new False yes", ENDED, `status\\nreason-code: ${code}`), "0 member wait status");
        }
        assert.match(
            cause("new False yes", ENDED, "REFUSED: not ours\\nreason-code: refused-other-cluster"),
            /^0 foreign final REFUSED: /,
        );
    });

    it("prefers the pod's own crash message to an earlier OOM kill", () => {
        const killed = "ended set-0 OOMKilled %!q(<nil>)";
        assert.equal(cause("new False yes", killed, NEWER), "0 crash final CRASHED: newer");
    });
});
