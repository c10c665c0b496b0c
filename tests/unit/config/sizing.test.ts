import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { flagProblem } from "../../../components/etcd-cluster/settings/formats/flags";
import { goMemoryLimit, sizedFlags, sizingWarnings } from "../../../components/etcd-cluster/settings/options/sizing";
import { optionsOf } from "../../support/unit/options";

/** Memory limit, GOMEMLIMIT, snapshot-count, catch-up entries. */
function sized(args: EtcdClusterArgs): string {
    const options = optionsOf(args);
    const flags = sizedFlags(options);
    const catchUp = flags["snapshot-catchup-entries"] ?? flags["experimental-snapshot-catchup-entries"];
    return [options.resources.limits.memory, goMemoryLimit(options), flags["snapshot-count"], catchUp].join(" ");
}

describe("sizing", () => {
    it("follows the quota and the volume, as in docs/production.md", () => {
        assert.equal(sized({}), "1536Mi 1152MiB 100 173");
        assert.equal(sized({ storageSize: "2Gi" }), "4Gi 3072MiB 100 309");
        assert.equal(sized({ storageSize: "5Gi" }), "10496Mi 7872MiB 223 650");
        assert.equal(sized({ storageSize: "10Gi" }), "10496Mi 7872MiB 750 650");
        assert.equal(sized({ storageSize: "20Gi", quotaBackendBytes: "8Gi" }), "41216Mi 30912MiB 1093 2289");
    });

    it("allows more entries when requests are smaller, and never more than etcd does", () => {
        const etcdFlags = { "max-request-bytes": "65536" };
        assert.equal(sized({ etcdFlags }), "1536Mi 1152MiB 2250 5000");
        assert.deepEqual(sizedFlags(optionsOf({ maxRequestSize: "64Ki" })), sizedFlags(optionsOf({ etcdFlags })));
        assert.equal(sized({ etcdFlags, storageSize: "10Gi" }), "10496Mi 7872MiB 10000 5000");
    });

    it("splits the memory between both numbers with etcd 3.5, and uses only flags that each version has", () => {
        assert.equal(sized({ storageSize: "10Gi", version: "3.5.35" }), "10496Mi 7872MiB 375 375");
        for (const version of ["3.4.42", "3.5.35", "3.6.16", "3.7.3"]) {
            for (const [name, value] of Object.entries(sizedFlags(optionsOf({ version })))) {
                assert.equal(flagProblem(name, value, version), undefined, `${name} in ${version}`);
            }
        }
    });

    it("leaves the catch-up entries to etcd where a snapshot from the leader may not fit on the volume", () => {
        assert.equal(sized({ quotaBackendBytes: "700Mi" }), "3756Mi 2817MiB 100 ");
    });

    it("keeps what the user set, also under the flag's other name", () => {
        const etcdFlags = { "snapshot-count": "9", "experimental-snapshot-catchup-entries": "8", "max-wals": "5" };
        assert.deepEqual(sizedFlags(optionsOf({ etcdFlags })), etcdFlags);
        assert.equal(sized({ storageSize: "5Gi", resources: { limits: { memory: "1Gi" } } }), "1Gi 768MiB 223 173");
    });

    it("warns about values that do not fit the quota, and never about the defaults", () => {
        const warnings = (args: EtcdClusterArgs) => sizingWarnings(optionsOf(args)).join("\n");
        assert.equal(
            ["256Mi", "1Gi", "1500M", "5Gi", "1Ti"].map((storageSize) => warnings({ storageSize })).join(""),
            "",
        );
        const small = warnings({ storageSize: "5Gi", resources: { limits: { memory: "1Gi" } } });
        assert.match(small, /^resources\.limits\.memory is 1Gi: .*quota of 2048Mi\. Raise the limit to 2816Mi/);
        assert.match(
            warnings({ etcdFlags: { "snapshot-count": "101" } }),
            /^etcdFlags\.snapshot-count is 101: .*at most 100,/,
        );
        assert.match(warnings({ etcdFlags: { "snapshot-catchup-entries": "5000" } }), /fill the memory .*at most 173,/);
    });
});
