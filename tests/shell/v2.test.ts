// The API of version 2: when its auth is touched, what a member says of its data, and whom the rollout leaves alone for that.
import assert from "assert";

import { Shell } from "../support/shell/functions";

describe("auth of the API of version 2", () => {
    /** What is asked of an etcd that answers so; `auth`: whether that is on, `word`: the password that opens it. */
    const proves = ({ auth = "on", guest = "no", word = "current", users = "", code = "" }, served = "true") => {
        const shell = new Shell(["member/start"]).with({ ETCD_ENABLE_V2: served });
        shell.has("secrets/root-password/password", "current").has("secrets/root-password/previous", "before");
        const { out } = shell.run(
            `AUTH=${auth} GUEST=${guest} WORD=${word}
            v2_request() {
                CODE=401 ANSWER=''
                local login=none
                if [ -n "\${3:-}" ]; then login=$(cat "$3"); fi
                if [ "$AUTH" = off ] || [ "$login" = "$WORD" ]; then CODE=200; fi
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
                            */root) WORD=current ;;
                        esac
                        ;;
                esac
            }
            ${code}
            if v2_verify_auth; then echo proven; else echo not; fi`,
        );
        return { out: out.join(", "), status: shell.file("state/status") ?? "" };
    };
    const ALL = "DELETE roles/guest, PUT roles/guest, PUT users/root, PUT enable, proven";

    it("is turned on where it is off, and the role guest is taken away from everybody", () => {
        assert.equal(proves({ auth: "off" }).out, ALL);
        assert.equal(proves({ guest: "yes" }).out, ALL);
    });

    it("is left alone where it is as it should be, is not served, or is another member's turn", () => {
        assert.equal(proves({}).out, "proven");
        assert.equal(proves({ auth: "off" }, "").out, "proven");
        assert.equal(proves({ auth: "off", code: "IS_LEADER=0" }).out, "not");
    });

    it("gets the new password by the one before it, or says that neither opens", () => {
        assert.equal(proves({ word: "before" }).out, "PUT users/root, PUT enable, proven");
        const wrong = proves({ word: "another" });
        assert.equal(wrong.out, "not");
        assert.match(wrong.status, /^NOT READY: the v2 API's root user does not accept the password/);
    });

    it("lets nobody in who was made while it was off", () => {
        const users = ',{"user":"mallory","roles":[{"role":"root"}]}';
        const found = proves({ auth: "off", users });
        assert.equal(found.out, "not");
        assert.match(found.status, /a user 'mallory' that this program did not create/);
        assert.equal(proves({ guest: "yes", users }).out, ALL, "of a cluster that had auth before");
    });
});

describe("data of the API of version 2", () => {
    /** What becomes of what the marker says of a member, when the look ends so. */
    const looks = (wanted: string, known: string, says = "", code = 0, env: Record<string, string> = {}) => {
        const { out } = new Shell(["member/start"])
            .with(env)
            .marker("version 1", ...(known ? [`v2-0 ${known}`] : []))
            .run(`timeout() { echo '${says}' >&2; return ${code}; }\ncluster_state_read; v2_publish ${wanted}`);
        return out.join().replace("cluster_state_set v2-0 ", "");
    };

    it("is looked for where that was ever served, when a newer etcd is wanted", () => {
        assert.equal(looks("3.6", ""), "", "never served");
        assert.equal(looks("3.5", "", "", 0, { ETCD_ENABLE_V2: "true" }), "served");
        assert.equal(looks("3.6", "none", "", 0, { ADOPT: "true" }), "served", "by the etcd of before");
        assert.equal(looks("3.6", "served"), "unchecked", "no more");
        assert.equal(looks("3.5", "unchecked"), "", "nobody wants to know");
        assert.equal(looks("3.6", "unchecked", "No custom content found"), "none");
        assert.equal(looks("3.6", "none", "Error: detected custom", 1), "", "where there was none, none comes");
    });

    it("is told as etcd tells it", () => {
        const error = "Error: detected custom v2 content in WAL records";
        assert.equal(looks("3.6", "unchecked", error, 1), "detected custom v2 content in WAL records");
        assert.equal(looks("3.6", "unchecked", "Error: custom", 1), "detected custom content");
        assert.equal(looks("3.6", "unchecked", "fatal error: out of memory", 2), "unreadable");
    });

    it("keeps a member from being restarted with an etcd that would not start beside it", () => {
        const holds = (minor: string, found: string, ready = "True") =>
            new Shell(["rollout/rollout"])
                .marker(`etcd-minor ${minor}`, "v2-1 none", ...(found ? [`v2-2 ${found}`] : []))
                .has("state/pods", `2 uid old ${ready} yes\n`)
                .run("cluster_state_read; version_v2_blockers 1 2")
                .out.join();
        assert.match(
            holds("3.6", "detected custom content in v2store"),
            /^set-2 holds v2 API data \(detected .*\), which keeps etcd 3\.6 from starting/,
        );
        assert.match(holds("3.6", "served"), /^set-2 serves the v2 API: revert version/);
        assert.match(holds("3.6", "unreadable"), /^set-2 cannot scan its WAL .* lower snapshot-count/);
        assert.match(holds("3.6", "unchecked"), /^set-2 has not checked for v2 API data yet/);
        assert.equal(holds("3.6", "unchecked", "False"), "", "it may never look");
        assert.equal(holds("3.6", ""), "", "it has never served that");
        assert.equal(holds("3.5", "served"), "");
    });
});
