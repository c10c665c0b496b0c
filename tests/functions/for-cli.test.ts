// The rare cases of the command's entry points. tests/scripts/contract.test.ts runs them beside a real etcd.
import assert from "node:assert/strict";
import { createHash } from "crypto";

import { parseReport, type PodReport } from "../../components/etcd-cluster/for-cli";
import { Shell } from "../support/shell/functions";

describe("a member's report", () => {
    const ETCD = `timeout() { printf '%s\\n' 'etcd_server_id{server_id="a0"} 1' 'etcd_server_has_leader 1'; }`;
    const joining = () => new Shell(["member/for-cli/report"]).has("data/joining").has("data/cluster-id", "c1");

    function reportOf(shell: Shell, code = ""): PodReport {
        const { status, out, said } = shell.run(`${ETCD}\n${code}\nmain`);
        assert.equal(status, 0, said);
        return parseReport(out.join("\n"))!;
    }

    it("has the rest, although the status is damaged and the certificates are missing", () => {
        const shell = joining().with({ TLS_DIR: "/nowhere" });
        const report = reportOf(shell, `printf 'text\\nhasData yes' >"$STATE_DIR/status"`);
        const { status, hasData, hasQuorum, isJoining, clusterId, certificateEnds } = report;
        assert.deepEqual(
            [status, hasData, hasQuorum, isJoining, clusterId, certificateEnds],
            ["text\nhasData yes", false, true, true, "c1", undefined],
        );
    });

    it("describes the volume while etcd does not answer", () => {
        const { metrics, hasQuorum, isJoining } = reportOf(joining(), "timeout() { false; }");
        assert.deepEqual([metrics, hasQuorum, isJoining], [undefined, false, true]);
    });

    it("asks neither etcd nor the volume while the disk hangs", () => {
        const { status, metrics, isJoining } = reportOf(joining().has("state/status", "old").has("state/stalled", "x"));
        assert.deepEqual([status, metrics, isJoining], ["x", undefined, false]);
    });

    it("is not read if it has another version", () => {
        assert.equal(parseReport(joining().run(`${ETCD}; CONTRACT_VERSION=0; main`).out.join("\n")), undefined);
    });
});

describe("an upload", () => {
    const volume = () => new Shell(["member/for-cli/upload"]);

    it("replaces the previous file only if its hash matches, and leaves no part behind", () => {
        const sha256 = createHash("sha256").update("new\n").digest("hex");
        const upload = (text: string) => {
            const shell = volume().has("data/f.db", "old");
            const { status } = shell.run(`echo ${text} | main receive; main accept f.db ${sha256}`);
            return [status, shell.file("data/f.db"), shell.file("data/snapshot.db.part")];
        };
        assert.deepEqual(upload("new"), [0, "new", undefined]);
        assert.deepEqual(upload("ne"), [1, "old", undefined]);
    });

    it("is absent only from a readable volume without the file, a restore or data", () => {
        const isAbsent = (shell: Shell, code = ":") => shell.succeeds(`${code}; main is-absent f.db`);
        assert.equal(isAbsent(volume().has("data/f.db"), "main delete f.db"), true);
        assert.equal(isAbsent(volume(), "ls() { false; }"), false);
        for (const name of ["f.db", "restoring", "default.etcd/member"]) {
            assert.equal(isAbsent(volume().has(`data/${name}`)), false, name);
        }
    });
});

describe("a reset of root's password", () => {
    it("marks the volume, and only then restarts etcd", () => {
        const stubs = 'pidof() { echo 7; }; kill() { echo "kill $1 after $(cat "$DATA_ROOT/inherited")"; }';
        const { out } = new Shell(["member/for-cli/credentials"]).run(`${stubs}; main reset-password`);
        assert.deepEqual(out, ["kill 7 after volume"]);
    });
});
