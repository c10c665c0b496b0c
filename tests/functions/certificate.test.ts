// The members' certificate while it is incomplete or its status cannot be read.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("the members' certificate", () => {
    const pod = (...scripts: string[]) => {
        const shell = new Shell(scripts);
        return shell.with({ CERTIFICATES: "tls", TLS_DIR: `${shell.folder}/tls` });
    };

    it("is not mounted while one of its files is missing", () => {
        const files = ["tls.crt", "ca.crt", "tls.key"];
        for (const missing of files) {
            const shell = pod("rollout/certificate");
            files.filter((file) => file !== missing).forEach((file) => shell.has(`tls/${file}`));
            assert.equal(shell.succeeds("certificate_is_mounted"), false, missing);
        }
    });

    /** The output of two steps of the rollout, while the previous certificate is mounted. */
    const stepWith = (env: Record<string, string>, ready: string, ...state: string[]): string[] =>
        pod("rollout/rollout")
            .with(env)
            .has("tls/tls.crt")
            .has("tls/ca.crt")
            .has("tls/tls.key")
            .clusterState(...state)
            .run(
                `kube() { echo 'Ready ${ready} Reason "text"'; }
                pods_read() { echo continues; return 1; }
                step || true; step || true`,
            ).out;
    const ISSUED = "certificate-settings RSA-2048";

    it("holds up the rollout until it is Ready with the lifetime and key that are set", () => {
        const settings = { CERTIFICATE_SETTINGS: "RSA-2048" };
        assert.deepEqual(stepWith(settings, "False"), []);
        assert.deepEqual(stepWith(settings, "True"), [`cluster_state_set ${ISSUED}`, "continues"]);
        assert.deepEqual(stepWith({}, "False"), ["continues", "continues"]);
    });

    it("holds up the rollout after both were unset, until it is Ready with the defaults", () => {
        assert.deepEqual(stepWith({}, "False", ISSUED), []);
        assert.deepEqual(stepWith({}, "True", ISSUED), ["cluster_state_set certificate-settings ", "continues"]);
    });

    it("is awaited until its settings are recorded, or a later unset would not wait", () => {
        const shell = pod("rollout/rollout").with({ CERTIFICATE_SETTINGS: "RSA-2048" }).clusterState("formed id");
        shell.run(
            `kube() { echo 'Ready True Ready "fine"'; }
            cluster_state_set() { KUBE_ERROR=refused; return 1; }
            certificate_poll`,
        );
        assert.deepEqual(
            ["status", "certified"].map((name) => shell.file(`state/${name}`)),
            ["waiting: the certificate is issued, but the cluster state could not be updated: refused", undefined],
        );
    });

    it("is not awaited after a migration away from cert-manager", () => {
        assert.deepEqual(stepWith({ CERTIFICATES: "" }, "False", ISSUED), ["continues", "continues"]);
    });

    it("is polled every five seconds", () => {
        const { out } = pod("rollout/rollout").run(
            `clock_read() { NOW=$second; }
            kube() { echo "$second" >&3; echo 'Ready True Ready "fine"'; }
            for second in 1000 1004 1005; do certificate_poll 3>&1; done`,
        );
        assert.deepEqual(out, ["1000", "1005"]);
    });

    it("is awaited when its status is unreadable, and earlier causes are cleared", () => {
        const shell = pod("rollout/rollout").has("state/causes", "- issuer final Denied");
        shell.run("kube() { KUBE_ERROR=refused; return 1; }; certificate_poll");
        assert.deepEqual(
            ["status", "causes", "certified"].map((name) => shell.file(`state/${name}`)),
            ["waiting for Certificate tls: refused", "", undefined],
        );
    });

    it("is not diagnosed from a truncated request list, which may lack the latest request", () => {
        const { out } = pod("rollout/rollout")
            .has("state/scratch/certificate", 'Ready False DoesNotExist "being issued"')
            .run(`kube() { echo '2026-01-01 tls Denied "no"'; return 1; }; certificate_problem tls`);
        assert.deepEqual(out, ["being issued"]);
    });

    it("has not expired if it has no end date, and no shell error reaches the probe output", () => {
        assert.deepEqual(pod("member/expiry").has("tls/tls.crt", "").run("expiry_has_passed"), {
            status: 1,
            out: [],
            said: "",
        });
    });
});
