// Which etcd flags each version accepts, how they reach etcd, and which ones conflict.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { etcdContainer } from "../../../components/etcd-cluster/resources/members/etcd-container";
import { etcdVariables } from "../../../components/etcd-cluster/resources/server/corruption-checks";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { optionsOf } from "../../support/unit/options";

const problemsWith = (etcdFlags: Record<string, string>, more: EtcdClusterArgs = {}) =>
    problemsOf({ ...more, etcdFlags }).map(({ key, fix }) => `${key}: ${fix}`);

describe("etcd flags", () => {
    it("are passed as environment variables", () => {
        const flags = { "snapshot-count": "5000", "election-timeout": "5000", "heartbeat-interval": "500" };
        const { env } = etcdContainer(optionsOf({ etcdFlags: flags }), "token") as {
            env: { name: string; value: string }[];
        };
        assert.deepEqual(
            env.filter(({ value }) => value?.startsWith("500")),
            [
                { name: "ETCD_ELECTION_TIMEOUT", value: "5000" },
                { name: "ETCD_HEARTBEAT_INTERVAL", value: "500" },
                { name: "ETCD_SNAPSHOT_COUNT", value: "5000" },
            ],
        );
    });

    it("enable each version's corruption checks unless the user configures them", () => {
        const pairs = (args: EtcdClusterArgs) =>
            etcdVariables(optionsOf(args)).map(({ name, value }) => `${name} ${String(value)}`);
        const startupCheck = "COMPARE_AT_START ETCD_FEATURE_GATES=";
        assert.deepEqual(pairs({}), [`${startupCheck}CompactHashCheck=true,InitialCorruptCheck=`]);
        const old = "COMPARE_AT_START ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=";
        const compact = "ETCD_EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED";
        assert.deepEqual(pairs({ version: "3.5.37" }), [old, `${compact} true`]);
        assert.deepEqual(pairs({ version: "3.4.45" }), [old, "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME 12h"]);

        const withGates = (gates: string) => pairs({ etcdFlags: { "feature-gates": gates } });
        assert.deepEqual(withGates("LeaseCheckpoint=true"), [
            `${startupCheck}LeaseCheckpoint=true,CompactHashCheck=true,InitialCorruptCheck=`,
        ]);
        assert.deepEqual(withGates("CompactHashCheck=false"), [
            `${startupCheck}CompactHashCheck=false,InitialCorruptCheck=`,
        ]);
        assert.deepEqual(withGates("InitialCorruptCheck=false"), [
            "ETCD_FEATURE_GATES InitialCorruptCheck=false,CompactHashCheck=true",
        ]);
        // etcd exits if a feature is set both as a flag and as a gate.
        const flags = { "experimental-compact-hash-check-enabled": "false" };
        assert.deepEqual(pairs({ etcdFlags: flags }), [`${startupCheck}InitialCorruptCheck=`, `${compact} false`]);
        const both = { ...flags, "experimental-initial-corrupt-check": "true" };
        const initial = "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK true";
        assert.deepEqual(pairs({ version: "3.5.37", etcdFlags: both }), [`${compact} false`, initial]);
        assert.deepEqual(pairs({ etcdFlags: both }), [`${compact} false`, initial]);
    });

    it("cannot block the local gRPC gateway, which sets the root password", () => {
        const allowed = (flag: string, value: string) => problemsWith({ [flag]: value }).length === 0;
        const gateway = ["true", "false"].map((value) => allowed("enable-grpc-gateway", value));
        assert.deepEqual(gateway, [true, false]);
        const hosts = ["*", "127.0.0.1", "a.example,127.0.0.1", "127.0.0.1,a", "a.example", "127.0.0.10", "a127.0.0.1"];
        assert.deepEqual(
            hosts.filter((value) => !allowed("host-whitelist", value)),
            hosts.slice(4),
        );
    });

    it("must exist in the etcd version, and the error gives a renamed flag's name", () => {
        const check = { "corrupt-check-time": "1h" };
        assert.deepEqual(problemsWith(check), []);
        assert.deepEqual(problemsWith(check, { version: "3.7.5" }), []);
        const renamed =
            "etcdFlags.corrupt-check-time: In etcd 3.5 this flag is called experimental-corrupt-check-time. Use that name.";
        assert.deepEqual(problemsWith(check, { version: "3.5.40" }), [renamed]);
        assert.deepEqual(problemsWith({ "experimental-corrupt-check-time": "1h" }, { version: "3.5.40" }), []);
        assert.match(
            problemsWith({ "experimental-corrupt-check-time": "1h" }, { version: "3.7.5" }).join(),
            /is called corrupt-check-time\./,
        );
        assert.match(
            problemsWith({ "raft-read-timeout": "10s" }, { version: "3.4.45" }).join(),
            /it exists in 3\.5, 3\.6, 3\.7/,
        );
        const gated = { "experimental-initial-corrupt-check": "true" };
        assert.deepEqual(problemsWith(gated, { version: "3.6.18" }), []);
        assert.match(problemsWith(gated, { version: "3.7.5" }).join(), /etcd 3\.7 does not have.*feature-gates/);
    });

    it("are rejected if the program or the scripts set them", () => {
        for (const [flag, why] of Object.entries({
            "data-dir": /scripts/,
            "initial-cluster-state": /scripts/,
            "force-new-cluster": /recoverFrom/,
            "quota-backend-bytes": /quotaBackendBytes/,
            "auto-compaction-mode": /autoCompaction/,
            "peer-trusted-ca-file": /tls/,
            "auth-token-ttl": /authTokenTtl/,
            "max-learners": /learner/,
            "unsafe-no-fsync": /lost/,
        })) {
            const [message, ...more] = problemsWith({ [flag]: "1" });
            assert.match(message!, new RegExp(`^etcdFlags\\.${flag}: Remove it: `));
            assert.match(message!, why);
            assert.deepEqual(more, []);
        }
        assert.deepEqual(problemsWith({ heartbeat: "100" }), [
            "etcdFlags.heartbeat: etcd has no such flag. Check the name against etcd --help.",
        ]);
    });

    it("are rejected in combinations that etcd would reject at startup", () => {
        assert.deepEqual(problemsWith({ "heartbeat-interval": "200" }), []);
        assert.match(
            problemsWith({ "heartbeat-interval": "201" }).join(),
            /heartbeat-interval: Make election-timeout \(1000\) at least five/,
        );
        assert.match(problemsWith({ "election-timeout": "400" }).join(), /^etcdFlags\.election-timeout: .* five times/);
        assert.deepEqual(problemsWith({ "election-timeout": "2500", "heartbeat-interval": "500" }), []);
        const suites = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
        assert.deepEqual(problemsWith({ "cipher-suites": suites }), []);
        assert.match(
            problemsWith({ "cipher-suites": suites, "tls-min-version": "TLS1.3" }).join(),
            /^etcdFlags\.cipher-suites/,
        );
        assert.match(problemsWith({ "tls-min-version": "TLS1.2" }, { tls: "off" }).join(), /requires TLS/);
        const both = { "corrupt-check-time": "1h", "experimental-corrupt-check-time": "1h" };
        assert.match(problemsWith(both).join(), /^etcdFlags\.experimental-corrupt-check-time/);
        const twice = { "experimental-initial-corrupt-check": "true", "feature-gates": "InitialCorruptCheck=true" };
        assert.match(problemsWith(twice).join(), /^etcdFlags\.experimental-initial-corrupt-check/);
        const persist = "LeaseCheckpointPersist=true";
        assert.match(
            problemsWith({ "feature-gates": persist }).join(),
            /^etcdFlags\.feature-gates: Set .*LeaseCheckpoint to true/,
        );
        assert.deepEqual(problemsWith({ "feature-gates": `LeaseCheckpoint=true,${persist}` }), []);
    });

    it("are rejected with a value that etcd would reject at startup", () => {
        const refused = (flag: string, value: string, version = "3.6.18") =>
            problemsWith({ [flag]: value }, { version }).length > 0;
        assert.deepEqual(
            ["CompactHashCheck=true", "CompactHashChek=true", "CompactHashCheck", "FastLeaseKeepAlive=true"].map(
                (gate) => refused("feature-gates", gate),
            ),
            [false, true, true, true],
        );
        assert.equal(refused("feature-gates", "FastLeaseKeepAlive=true", "3.7.5"), false);
        assert.deepEqual(
            ["0s", "0h0m", "0.5s", "10m"].map((time) => refused("compact-hash-check-time", time)),
            [true, true, false, false],
        );
        assert.equal(refused("corrupt-check-time", "0s"), false, "it turns the check off");
        assert.deepEqual(
            ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_NO_SUCH_SUITE"].map((suite) =>
                refused("cipher-suites", suite),
            ),
            [false, true],
        );
    });
});
