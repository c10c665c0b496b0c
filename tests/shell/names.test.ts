// What a name server may answer without clusterDomain being called wrong, which would end the rollout.
import assert from "assert";

import { Shell } from "../support/shell/functions";

describe("the domain of the cluster", () => {
    /** `searched`: the pod's search list. `answers`: of the name server, in turn; after them it knows every name. */
    const isWrong = (searched: string, ...answers: string[]) => {
        const shell = new Shell(["job/dns"])
            .has("resolv", `search ${searched}`)
            .has("state/answers", answers.join("\n"));
        return shell.with({ RESOLV_CONF: `${shell.folder}/resolv` }).succeeds(
            `timeout() { read -r answer <&3 || answer="Name: $3"; echo "$answer"; }
            dns_domain_is_wrong 0 3<"$STATE_DIR/answers"`,
        );
    };

    it("is not wrong when the pod has a name in it", () => {
        assert.equal(isWrong("svc.real.example", "Name: set-0", "NXDOMAIN"), false);
        assert.equal(isWrong("svc.real.example", "NXDOMAIN", "NXDOMAIN"), true);
    });

    it("is not wrong for a name server that is silent", () => {
        assert.equal(isWrong("svc.real.example", "NXDOMAIN", "connection timed out"), false);
    });

    it("is wrong for a name server that fails only where the pod is known to be in another one", () => {
        assert.equal(isWrong("svc.real.example", "NXDOMAIN", "SERVFAIL"), true);
        assert.equal(isWrong("svc.cluster.local", "NXDOMAIN", "SERVFAIL"), false);
        assert.equal(isWrong("company.example", "NXDOMAIN", "SERVFAIL"), false);
    });
});
