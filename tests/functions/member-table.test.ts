// What members.sh prints for an unhealthy cluster.
import assert from "node:assert/strict";

import { Shell, voter } from "../support/shell/functions";

describe("the member table of a cluster with an expired certificate", () => {
    it("shows a voter that does not serve as unhealthy, and names the cause below", () => {
        const { status, out } = new Shell(["members"]).run(
            `etcd_read_members() { :; }; etcd_ctl() { :; }; expiry_has_passed() { :; }
            etcd_http_get() { case $1 in */metrics) echo 'etcd_server_is_learner 0' ;; *) return 1 ;; esac; }
            main`,
            [voter(0)],
        );
        assert.equal(status, 0);
        assert.deepEqual(
            out.slice(1).map((row) => row.replaceAll(/ +/g, " ")),
            [
                "set-0 a0 follower - 0.0MB unhealthy",
                "alarm CERTIFICATE: the certificate has expired, so new connections and member restarts fail. See docs/tls-and-secrets.md, 'Expired certificates'.",
            ],
        );
    });
});

describe("the member table during a join", () => {
    it("asks an old member at its own client URL, not at a Service that it advertises too", () => {
        const urls = (peer: string) =>
            new Shell(["members"]).run('metrics_url_in "$LIST"', [
                `b0, started, old-0, http://${peer}:2380, http://service:2379,http://old-0:2379, false`,
            ]).out;
        assert.deepEqual(["old-0", "other-name"].map(urls), [["http://old-0:2379"], ["http://service:2379"]]);
    });
});
