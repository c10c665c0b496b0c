// etcd takes a common name for a user, and its JSON gateway connects with the members' certificate.
import assert from "node:assert/strict";

import { registerCluster } from "../../support/unit/component";

describe("the common name of the members' certificate", () => {
    async function commonNames(name: string): Promise<unknown[]> {
        const found = [];
        for (const tls of ["generated", "cert-manager"] as const) {
            const [, registered] = await registerCluster({ name, tls, tlsClientAuth: true });
            const { inputs } = registered.findLast(({ type }) => /:(CertRequest|Certificate)$/.test(type))!;
            found.push(((inputs.subject ?? inputs.spec) as { commonName: string }).commonName);
        }
        return found;
    }

    it("is the cluster's name, unless that is root", async () => {
        assert.deepEqual(await commonNames("db"), ["db", "db"]);
        assert.deepEqual(await commonNames("root"), ["root members", "root members"]);
    });
});
