// What the Job that defragments sees of a cluster, and what it says when something does not answer.
import assert from "assert";

import { client, Shell, voter } from "../support/shell/functions";

/** One look at three members that are well and that set-0 leads, but for what `code` changes. */
function looks(code = "") {
    const shell = new Shell(["defrag/defragment"]);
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
        etcd_ctl() { echo 'memberID:1 alarm:NOSPACE'; }
        kube() { :; }
        ${code}
        if databases_read; then echo "well: $VOTER tells $ALARMS"; else echo "$WHY"; fi`,
        [voter(0), voter(1), voter(2)],
    );
    return { told: out.join(), databases: shell.file("state/databases")?.split("\n") };
}

describe("a look before a member is defragmented", () => {
    it("finds every database, and the alarms", () => {
        assert.deepEqual(looks(), {
            told: `well: ${client(2)} tells memberID:1 alarm:NOSPACE`,
            databases: ["0 leader", "1 follower", "2 follower"].map((who) => `${who} 2000000 4096 2147483648 70 0`),
        });
    });

    it("takes a member without metrics for one that does not serve", () => {
        assert.equal(looks("SILENT=1").told, "a member does not serve");
    });

    it("fails when no member serves", () => {
        assert.equal(looks("etcd_serving() { :; }").told, "no member serves");
    });

    it("fails when members or alarms are not told", () => {
        for (const silent of ["etcd_read_members", "ctl"]) {
            const { told } = looks(`${silent}() { CTL_ERROR=away; return 1; }`);
            assert.equal(told, `${client(2)} does not tell about its cluster: away`);
        }
    });

    it("fails when the StatefulSet cannot be read", () => {
        const { told } = looks("kube_read_statefulset() { KUBE_ERROR=away; return 1; }");
        assert.equal(told, "nobody tells how many members are wanted: away");
    });
});
