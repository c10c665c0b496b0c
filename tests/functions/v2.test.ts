// The v2 API: when its auth is changed, what a member reports about its v2 data, and which pods the rollout holds back.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("v2 auth", () => {
    /** Returns the write requests to a fake etcd. `auth`: whether v2 auth is on; `password`: the one that it accepts. */
    const verify = ({ auth = "on", guest = "no", password = "current", users = "", code = "" }, served = "true") => {
        const shell = new Shell(["member/start"]).with({ ETCD_ENABLE_V2: served });
        shell.has("secrets/root-password/password", "current").has("secrets/root-password/previous", "before");
        const { out } = shell.run(
            `AUTH=${auth} GUEST=${guest} ACCEPTED=${password}
            v2_request() {
                CODE=401 ANSWER=''
                local login=none
                if [ -n "\${3:-}" ]; then login=$(cat "$3"); fi
                if [ "$AUTH" = off ] || [ "$login" = "$ACCEPTED" ]; then CODE=200; fi
                case "$1 $2" in
                    'GET /v2/keys/') if [ "$GUEST" = yes ]; then CODE=200; fi ;;
                    'GET /v2/auth/users') ANSWER='{"users":[{"user":"root"}${users}]}' ;;
                    'GET /v2/auth/enable') if [ "$AUTH" = on ]; then ANSWER='{"enabled":true}'; else ANSWER='{"enabled":false}'; fi ;;
                    POST*) ;;
                    *)
                        echo "$1 \${2#/v2/auth/}"
                        case $2 in
                            */enable) AUTH=on ;;
                            */guest) GUEST=no ;;
                            */root) ACCEPTED=current ;;
                        esac
                        ;;
                esac
            }
            ${code}
            if v2_verify_auth; then echo verified; else echo not; fi`,
        );
        return { out: out.join(", "), status: shell.file("state/status") ?? "" };
    };
    const ALL = "DELETE roles/guest, PUT roles/guest, PUT users/root, PUT enable, verified";

    it("is enabled when it is off, and the guest role loses its permissions", () => {
        assert.equal(verify({ auth: "off" }).out, ALL);
        assert.equal(verify({ guest: "yes" }).out, ALL);
    });

    it("is left alone when it is correct, v2 is not served, or it is another member's turn", () => {
        assert.equal(verify({}).out, "verified");
        assert.equal(verify({ auth: "off" }, "").out, "verified");
        assert.equal(verify({ auth: "off", code: "IS_LEADER=0" }).out, "not");
    });

    it("is rotated with the previous password, or reports that neither password works", () => {
        assert.equal(verify({ password: "before" }).out, "PUT users/root, PUT enable, verified");
        const wrong = verify({ password: "another" });
        assert.equal(wrong.out, "not");
        assert.match(wrong.status, /^NOT READY: the v2 API's root user does not accept the password/);
    });

    it("is not enabled if an unknown user was created while it was off", () => {
        const users = ',{"user":"mallory","roles":[{"role":"root"}]}';
        const found = verify({ auth: "off", users });
        assert.equal(found.out, "not");
        assert.match(found.status, /a user 'mallory' that this program did not create/);
        assert.equal(verify({ guest: "yes", users }).out, ALL, "the cluster already had auth");
    });
});

describe("v2 data", () => {
    /** Returns what the member publishes as v2-0, given the current value and etcdutl's output and exit code. */
    const publish = (desired: string, known: string, output = "", code = 0, env: Record<string, string> = {}) => {
        const { out } = new Shell(["member/start"])
            .with(env)
            .clusterState("version 1", ...(known ? [`v2-0 ${known}`] : []))
            .run(`timeout() { echo '${output}' >&2; return ${code}; }\ncluster_state_read; v2_publish ${desired}`);
        return out.join().replace("cluster_state_set v2-0 ", "");
    };

    it("is checked only if v2 was ever served and a newer etcd is desired", () => {
        assert.equal(publish("3.6", ""), "", "never served");
        assert.equal(publish("3.5", "", "", 0, { ETCD_ENABLE_V2: "true" }), "served");
        assert.equal(publish("3.6", "none", "", 0, { ADOPT: "true" }), "served", "the adopted etcd may have served it");
        assert.equal(publish("3.6", "served"), "unchecked", "v2 was turned off");
        assert.equal(publish("3.5", "unchecked"), "", "no upgrade is desired");
        assert.equal(publish("3.6", "unchecked", "No custom content found"), "none");
        assert.equal(publish("3.6", "none", "Error: detected custom", 1), "", "a clean result is final");
    });

    it("is reported in etcd's own words", () => {
        const error = "Error: detected custom v2 content in WAL records";
        assert.equal(publish("3.6", "unchecked", error, 1), "detected custom v2 content in WAL records");
        assert.equal(publish("3.6", "unchecked", "Error: custom", 1), "detected custom content");
        assert.equal(publish("3.6", "unchecked", "fatal error: out of memory", 2), "unreadable");
    });

    it("keeps a member from being restarted with an etcd that would not start on it", () => {
        const blockers = (minor: string, found: string, ready = "True") =>
            new Shell(["rollout/rollout"])
                .clusterState(`etcd-minor ${minor}`, "v2-1 none", ...(found ? [`v2-2 ${found}`] : []))
                .has("state/pods", `2 uid old ${ready} yes\n`)
                .run("cluster_state_read; version_v2_blockers 1 2")
                .out.join();
        assert.match(
            blockers("3.6", "detected custom content in v2store"),
            /^set-2 holds v2 API data \(detected .*\), which keeps etcd 3\.6 from starting/,
        );
        assert.match(blockers("3.6", "served"), /^set-2 serves the v2 API: revert version/);
        assert.match(blockers("3.6", "unreadable"), /^set-2 cannot scan its WAL .* lower snapshot-count/);
        assert.match(blockers("3.6", "unchecked"), /^set-2 has not checked for v2 API data yet/);
        assert.equal(blockers("3.6", "unchecked", "False"), "", "an unready member may never run the check");
        assert.equal(blockers("3.6", ""), "", "it has never served v2");
        assert.equal(blockers("3.5", "served"), "");
    });
});
