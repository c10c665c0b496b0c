// The members' certificate while it is not all there, or nothing can be learned of it.
import assert from "assert";

import { Shell } from "../support/shell/functions";

describe("the certificate of the members", () => {
    const pod = (...scripts: string[]) => {
        const shell = new Shell(scripts);
        return shell.with({ CERTIFICATES: "tls", TLS_DIR: `${shell.folder}/tls` });
    };

    it("has not come while one of its files is missing", () => {
        const files = ["tls.crt", "ca.crt", "tls.key"];
        for (const missing of files) {
            const shell = pod("certificate");
            files.filter((file) => file !== missing).forEach((file) => shell.has(`tls/${file}`));
            assert.equal(shell.succeeds("certificate_is_mounted"), false, missing);
        }
    });

    it("is asked for every five seconds", () => {
        const { out } = pod("rollout").run(
            `clock_read() { NOW=$second; }
            kube() { echo "$second" >&3; echo 'Ready True Ready "fine"'; }
            for second in 1000 1004 1005; do certificate_poll 3>&1; done`,
        );
        assert.deepEqual(out, ["1000", "1005"]);
    });

    it("is waited for when it cannot be read, and what was known before is no cause any more", () => {
        const shell = pod("rollout").has("state/causes", "- issuer final Denied");
        shell.run("kube() { KUBE_ERROR=refused; return 1; }; certificate_poll");
        assert.deepEqual(
            ["status", "causes", "certified"].map((name) => shell.file(`state/${name}`)),
            ["waiting for Certificate tls: refused", "", undefined],
        );
    });

    it("is not judged by a list of requests that broke off: the latest may be missing", () => {
        const { out } = pod("rollout")
            .has("state/certificate", 'Ready False DoesNotExist "being issued"')
            .run(`kube() { echo '2026-01-01 tls Denied "no"'; return 1; }; certificate_problem tls`);
        assert.deepEqual(out, ["being issued"]);
    });

    it("has not ended where it names no end, and no error of the shell gets into the words of the probe", () => {
        assert.deepEqual(pod("common", "trust").has("tls/tls.crt", "").run("expiry_has_passed"), {
            status: 1,
            out: [],
            said: "",
        });
    });
});
