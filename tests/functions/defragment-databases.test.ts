// What the defragmentation Job reads from a cluster, and what it reports when a read fails.
import assert from "node:assert/strict";

import { client, Shell, voter } from "../support/shell/functions";

/** Reads three healthy members led by set-0, except for what `code` overrides. */
function read(code = "") {
    const shell = new Shell(["defrag/defragment"]).clusterState("lock 1");
    const { out } = shell.run(
        `etcd_serving() { printf '%s\\n' 0 1 2; }
        etcd_http_get() {
            case $1 in
                *//set-\${SILENT:-}.*) return 1 ;;
                *//set-0.*) echo etcd_server_is_leader 1 ;;
                *) echo etcd_server_is_leader 0 ;;
            esac
            echo 'etcd_server_id{server_id="a"} 1'
            echo etcd_mvcc_db_total_size_in_bytes 2e+06
            echo etcd_mvcc_db_total_size_in_use_in_bytes 4096
            echo etcd_server_quota_backend_bytes 2.147483648e+09
            echo etcd_server_proposals_applied_total 70
        }
        etcd_read_members() { :; }
        etcd_ctl() { echo 'memberID:7 alarm:NOSPACE'; }
        kube() { :; }
        ${code}
        if databases_read; then echo "healthy: $VOTER reports $ALARMS"; else echo "$WHY"; fi`,
        [voter(0), voter(1), voter(2)],
    );
    return { result: out.join(), databases: shell.file("state/databases")?.split("\n") };
}

describe("reading the databases", () => {
    it("finds every database and the alarms", () => {
        assert.deepEqual(read(), {
            result: `healthy: ${client(2)} reports memberID:7 alarm:NOSPACE`,
            databases: ["0 leader", "1 follower", "2 follower"].map(
                (member) => `${member} 2000000 4096 2147483648 70 0`,
            ),
        });
    });

    it("fails under the alarm of a rollback, which compaction and disarming would defeat", () => {
        const [rollback, full] = ["'memberID:1 alarm:NOSPACE '", "'memberID:11 alarm:NOSPACE '"];
        const under = (alarms: string) => read(`etcd_ctl() { printf '%s\\n' ${alarms}; }`).result;
        assert.equal(under(rollback), "a rollback has stopped client writes");
        assert.equal(under(`${full} ${rollback}`), "a rollback has stopped client writes");
        assert.match(under(full), /^healthy/);
    });

    it("treats a member without metrics as not serving", () => {
        assert.equal(read("SILENT=1").result, "a member is not serving");
    });

    it("fails when the lock cannot be read", () => {
        assert.equal(read("cluster_state_read() { KUBE_ERROR=away; return 1; }").result, "cannot read the lock: away");
    });

    it("fails when no member serves", () => {
        assert.equal(read("etcd_serving() { :; }").result, "no member is serving");
    });

    it("fails when the members or alarms cannot be read", () => {
        for (const silent of ["etcd_read_members", "etcd_ctl"]) {
            const { result } = read(`${silent}() { CTL_ERROR=away; return 1; }`);
            assert.equal(result, `cannot read members and alarms from ${client(2)}: away`);
        }
    });

    it("fails when the StatefulSet cannot be read", () => {
        const { result } = read("kube_read_statefulset() { KUBE_ERROR=away; return 1; }");
        assert.equal(result, "cannot read the StatefulSet: away");
    });
});
