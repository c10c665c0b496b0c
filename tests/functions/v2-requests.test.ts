// The v2 API: what is sent to it, which responses verify its auth, and the limits on checking its data.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const pod = () => new Shell(["member/start"]).has("secrets/root-password/password", "secret");

describe("a v2 request", () => {
    /** `exitCode`: the exit code of nc, after etcd has responded with 200. */
    const request = (code: string, exitCode = 0) => {
        const shell = pod();
        const { out } = shell.run(
            `timeout() { cat >"$STATE_DIR/sent"; echo 'HTTP/1.1 200 OK'; return ${exitCode}; }\n${code}`,
        );
        return { out, sent: shell.file("state/sent") };
    };
    const HEAD = "HTTP/1.1\nHost: etcd\nConnection: close\nContent-Type: application/json";

    it("carries root's credentials if a password is given, and none otherwise", () => {
        const login = `Authorization: Basic ${Buffer.from("root:secret").toString("base64")}`;
        assert.deepEqual(request('v2_request PUT /v2/x "$PASSWORD_FILE" {}; echo "$CODE"'), {
            out: ["200"],
            sent: `PUT /v2/x ${HEAD}\n${login}\nContent-Length: 2\n\n{}`,
        });
        assert.equal(request("v2_request GET /v2/x").sent, `GET /v2/x ${HEAD}\nContent-Length: 0`);
    });

    it("has no response if the connection was interrupted", () => {
        assert.deepEqual(request('v2_request GET /v2/x; echo "[$CODE$ANSWER]"', 143).out, ["[]"]);
    });

    it("is not sent when the password file is missing", () => {
        assert.deepEqual(request('v2_accepts_password "$SECRETS_DIR/root-password/previous" || echo no'), {
            out: ["no"],
            sent: undefined,
        });
    });
});

describe("v2 auth that ignores every change", () => {
    /** `accepted`: a pattern of "PATH PASSWORD_FILE" for the requests that etcd accepts. */
    const isVerified = (accepted: string) =>
        pod()
            .has("secrets/root-password/previous", "before")
            .with({ ETCD_ENABLE_V2: "true" })
            .succeeds(
                `v2_request() { ANSWER='' CODE=401; case "$2 \${3:-}" in ${accepted}) CODE=200 ;; esac; }; v2_verify_auth`,
            );

    it("is not verified while anonymous users may change the members", () => {
        assert.equal(isVerified("*/password"), true);
        assert.equal(isVerified("*/password | /v2/members*"), false);
    });

    it("is not verified while only the previous password works", () => {
        assert.equal(isVerified("*/previous"), false);
    });
});

describe("v2 auth that someone else enables concurrently", () => {
    it("is not verified by the attempt that found an unknown user", () => {
        const isVerified = (user: string) =>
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
        assert.deepEqual(["root", "mallory"].map(isVerified), [true, false]);
    });
});

describe("the check for v2 data", () => {
    it("runs at most every 15 seconds", () => {
        const { out } = pod()
            .clusterState("v2-0 unreadable")
            .run(
                `clock_read() { NOW=$second; }
                timeout() { echo "$second" >&3; return 2; }
                cluster_state_read
                for second in 1000 1014 1015; do v2_publish 3.6 3>&1; done`,
            );
        assert.deepEqual(out, ["1000", "1015"]);
    });

    it("does not run if its memory cannot be limited", () => {
        assert.deepEqual(pod().run("ulimit() { return 1; }; timeout() { echo checks >&3; }; v2_content 3>&1").out, [
            "unreadable",
        ]);
    });
});
