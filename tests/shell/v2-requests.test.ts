// The API of version 2: what is sent to it, which answers prove its auth, and what a look at its data may cost.
import assert from "assert";

import { Shell } from "../support/shell/functions";

const pod = () => new Shell(["member/start"]).has("secrets/root-password/password", "secret");

describe("a request to the API of version 2", () => {
    /** `ends`: the exit status of nc, after etcd has said yes. */
    const asks = (code: string, ends = 0) => {
        const shell = pod();
        const { out } = shell.run(
            `timeout() { cat >"$STATE_DIR/sent"; echo 'HTTP/1.1 200 OK'; return ${ends}; }\n${code}`,
        );
        return { out, sent: shell.file("state/sent") };
    };
    const HEAD = "HTTP/1.1\nHost: etcd\nConnection: close\nContent-Type: application/json";

    it("has the login of user root where a password is given, and none otherwise", () => {
        const login = `Authorization: Basic ${Buffer.from("root:secret").toString("base64")}`;
        assert.deepEqual(asks('v2_request PUT /v2/x "$PASSWORD_FILE" {}; echo "$CODE"'), {
            out: ["200"],
            sent: `PUT /v2/x ${HEAD}\n${login}\nContent-Length: 2\n\n{}`,
        });
        assert.equal(asks("v2_request GET /v2/x").sent, `GET /v2/x ${HEAD}\nContent-Length: 0`);
    });

    it("has no answer when that broke off", () => {
        assert.deepEqual(asks('v2_request GET /v2/x; echo "[$CODE$ANSWER]"', 143).out, ["[]"]);
    });

    it("is not sent with a password that there is not", () => {
        assert.deepEqual(asks('v2_accepts_password "$SECRETS_DIR/root-password/previous" || echo no'), {
            out: ["no"],
            sent: undefined,
        });
    });
});

describe("auth of the API of version 2, where no change of it takes effect,", () => {
    /** `taken`: a pattern of "PATH PASSWORD_FILE" for the requests that etcd does not refuse. */
    const proven = (taken: string) =>
        pod()
            .has("secrets/root-password/previous", "before")
            .with({ ETCD_ENABLE_V2: "true" })
            .succeeds(
                `v2_request() { ANSWER='' CODE=401; case "$2 \${3:-}" in ${taken}) CODE=200 ;; esac; }; v2_verify_auth`,
            );

    it("is not proven while anybody may change the members", () => {
        assert.equal(proven("*/password"), true);
        assert.equal(proven("*/password | /v2/members*"), false);
    });

    it("is not proven while only the password before opens it", () => {
        assert.equal(proven("*/previous"), false);
    });
});

describe("auth of the API of version 2 that somebody else turns on meanwhile", () => {
    it("is not proven by the look that has found a foreign user", () => {
        const proven = (user: string) =>
            pod()
                .with({ ETCD_ENABLE_V2: "true" })
                .succeeds(
                    `anonymous=200
                    v2_request() {
                        case $2 in
                            */users) CODE=200 ANSWER='{"user":"${user}"}' ;;
                            */enable) ANSWER='{"enabled":false}' anonymous=401 ;;
                            *) CODE=$anonymous ;;
                        esac
                    }
                    v2_verify_auth`,
                );
        assert.deepEqual(["root", "mallory"].map(proven), [true, false]);
    });
});

describe("a look for data of the API of version 2", () => {
    it("is taken every fifteen seconds at most", () => {
        const { out } = pod()
            .marker("v2-0 unreadable")
            .run(
                `clock_read() { NOW=$second; }
                timeout() { echo "$second" >&3; return 2; }
                cluster_state_read
                for second in 1000 1014 1015; do v2_publish 3.6 3>&1; done`,
            );
        assert.deepEqual(out, ["1000", "1015"]);
    });

    it("is not taken where its memory cannot be limited", () => {
        assert.deepEqual(pod().run("ulimit() { return 1; }; timeout() { echo looks >&3; }; v2_content 3>&1").out, [
            "unreadable",
        ]);
    });
});
