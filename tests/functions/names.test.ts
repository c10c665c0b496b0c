// Which DNS answers count as evidence of a wrong clusterDomain, which fails the rollout.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("the cluster domain", () => {
    /** `searchList`: from the pod's resolv.conf. `answers`: successive DNS answers; after them every name resolves. */
    const isWrong = (searchList: string, ...answers: string[]) => {
        const shell = new Shell(["job/dns"])
            .has("resolv", `search ${searchList}`)
            .has("state/answers", answers.join("\n"));
        return shell.with({ RESOLV_CONF: `${shell.folder}/resolv` }).succeeds(
            `timeout() { read -r answer <&3 || answer="Name: $3"; echo "$answer"; }
            dns_domain_is_wrong 0 3<"$STATE_DIR/answers"`,
        );
    };

    it("is not wrong when the pod's name resolves", () => {
        assert.equal(isWrong("svc.real.example", "Name: set-0", "NXDOMAIN"), false);
        assert.equal(isWrong("svc.real.example", "NXDOMAIN", "NXDOMAIN"), true);
    });

    it("is not wrong when DNS times out", () => {
        assert.equal(isWrong("svc.real.example", "NXDOMAIN", "connection timed out"), false);
    });

    it("is wrong on SERVFAIL only if the pod is known to be in another domain", () => {
        assert.equal(isWrong("svc.real.example", "NXDOMAIN", "SERVFAIL"), true);
        assert.equal(isWrong("svc.cluster.local", "NXDOMAIN", "SERVFAIL"), false);
        assert.equal(isWrong("company.example", "NXDOMAIN", "SERVFAIL"), false);
    });
});
