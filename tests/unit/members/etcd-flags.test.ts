// Which flags of etcd may be set in which version, how they reach it, and which contradict each other.
import assert from "assert";

import type { EtcdClusterArgs } from "../../../components";
import { etcdContainer } from "../../../components/etcd-cluster/members/etcd-container";
import { etcdVariables } from "../../../components/etcd-cluster/members/corruption-checks";
import { resolve } from "../../../components/etcd-cluster/config/options";
import { problemsOf } from "../../../components/etcd-cluster/config/validation/validate";

const said = (etcdFlags: Record<string, string>, more: EtcdClusterArgs = {}) =>
    problemsOf({ ...more, etcdFlags }).map(({ key, fix }) => `${key}: ${fix}`);

describe("flags of etcd", () => {
    it("reach it by its environment, and it alone", () => {
        const flags = { "snapshot-count": "5000", "election-timeout": "5000", "heartbeat-interval": "500" };
        const { env } = etcdContainer(resolve({ etcdFlags: flags }), "token") as {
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

    it("have members compare their data, as each version can and as far as the user leaves it open", () => {
        const pairs = (args: EtcdClusterArgs) =>
            etcdVariables(resolve(args)).map(({ name, value }) => `${name} ${String(value)}`);
        const order = "COMPARE_AT_START ETCD_FEATURE_GATES=";
        assert.deepEqual(pairs({}), [`${order}CompactHashCheck=true,InitialCorruptCheck=`]);
        const old = "COMPARE_AT_START ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=";
        const compact = "ETCD_EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED";
        assert.deepEqual(pairs({ version: "3.5.35" }), [old, `${compact} true`]);
        assert.deepEqual(pairs({ version: "3.4.45" }), [old, "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME 12h"]);

        const withGates = (gates: string) => pairs({ etcdFlags: { "feature-gates": gates } });
        assert.deepEqual(withGates("LeaseCheckpoint=true"), [
            `${order}LeaseCheckpoint=true,CompactHashCheck=true,InitialCorruptCheck=`,
        ]);
        assert.deepEqual(withGates("CompactHashCheck=false"), [`${order}CompactHashCheck=false,InitialCorruptCheck=`]);
        assert.deepEqual(withGates("InitialCorruptCheck=false"), [
            "ETCD_FEATURE_GATES InitialCorruptCheck=false,CompactHashCheck=true",
        ]);
        // etcd ends at once when it gets a gate both ways.
        const flags = { "experimental-compact-hash-check-enabled": "false" };
        assert.deepEqual(pairs({ etcdFlags: flags }), [`${order}InitialCorruptCheck=`, `${compact} false`]);
        const both = { ...flags, "experimental-initial-corrupt-check": "true" };
        const initial = "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK true";
        assert.deepEqual(pairs({ version: "3.5.35", etcdFlags: both }), [`${compact} false`, initial]);
        assert.deepEqual(pairs({ etcdFlags: both }), [`${compact} false`, initial]);
    });

    it("never keep user root from getting its password, which takes etcd's gateway on the pod's own address", () => {
        const allowed = (flag: string, value: string) => said({ [flag]: value }).length === 0;
        const gateway = ["true", "false"].map((value) => allowed("enable-grpc-gateway", value));
        assert.deepEqual(gateway, [true, false]);
        const hosts = ["*", "127.0.0.1", "a.example,127.0.0.1", "127.0.0.1,a", "a.example", "127.0.0.10", "a127.0.0.1"];
        assert.deepEqual(
            hosts.filter((value) => !allowed("host-whitelist", value)),
            hosts.slice(4),
        );
    });

    it("are those of the version, and one that has another name there is refused with that", () => {
        const check = { "corrupt-check-time": "1h" };
        assert.deepEqual(said(check), []);
        assert.deepEqual(said(check, { version: "3.7.3" }), []);
        const renamed =
            "etcdFlags.corrupt-check-time: In etcd 3.5 this flag is called experimental-corrupt-check-time. Use that name.";
        assert.deepEqual(said(check, { version: "3.5.40" }), [renamed]);
        assert.deepEqual(said({ "experimental-corrupt-check-time": "1h" }, { version: "3.5.40" }), []);
        assert.match(
            said({ "experimental-corrupt-check-time": "1h" }, { version: "3.7.3" }).join(),
            /is called corrupt-check-time\./,
        );
        assert.match(
            said({ "raft-read-timeout": "10s" }, { version: "3.4.45" }).join(),
            /it exists in 3\.5, 3\.6, 3\.7/,
        );
        const gated = { "experimental-initial-corrupt-check": "true" };
        assert.deepEqual(said(gated), []);
        assert.match(said(gated, { version: "3.7.3" }).join(), /etcd 3\.7 does not have.*feature-gates/);
    });

    it("are refused by name where they are the program's or the scripts'", () => {
        for (const [flag, why] of Object.entries({
            "data-dir": /scripts/,
            "initial-cluster-state": /scripts/,
            "force-new-cluster": /recoverFrom/,
            "quota-backend-bytes": /quotaBackendBytes/,
            "auto-compaction-mode": /autoCompaction/,
            "peer-trusted-ca-file": /tls/,
            "auth-token-ttl": /jwtKeyGeneration/,
            "max-learners": /learner/,
            "unsafe-no-fsync": /lost/,
        })) {
            const [sentence, ...more] = said({ [flag]: "1" });
            assert.match(sentence!, new RegExp(`^etcdFlags\\.${flag}: Remove it: `));
            assert.match(sentence!, why);
            assert.deepEqual(more, []);
        }
        assert.deepEqual(said({ heartbeat: "100" }), [
            "etcdFlags.heartbeat: etcd has no such flag. Check the name against etcd --help.",
        ]);
    });

    it("are refused where they contradict each other, as etcd itself would do at its start", () => {
        assert.deepEqual(said({ "heartbeat-interval": "200" }), []);
        assert.match(
            said({ "heartbeat-interval": "201" }).join(),
            /heartbeat-interval: Make election-timeout \(1000\) at least five/,
        );
        assert.match(said({ "election-timeout": "400" }).join(), /^etcdFlags\.election-timeout: .* five times/);
        assert.deepEqual(said({ "election-timeout": "2500", "heartbeat-interval": "500" }), []);
        const suites = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
        assert.deepEqual(said({ "cipher-suites": suites }), []);
        assert.match(
            said({ "cipher-suites": suites, "tls-min-version": "TLS1.3" }).join(),
            /^etcdFlags\.cipher-suites/,
        );
        assert.match(said({ "tls-min-version": "TLS1.2" }, { tls: "off" }).join(), /requires TLS/);
        const both = { "corrupt-check-time": "1h", "experimental-corrupt-check-time": "1h" };
        assert.match(said(both).join(), /^etcdFlags\.experimental-corrupt-check-time/);
        const twice = { "experimental-initial-corrupt-check": "true", "feature-gates": "InitialCorruptCheck=true" };
        assert.match(said(twice).join(), /^etcdFlags\.experimental-initial-corrupt-check/);
        const persist = "LeaseCheckpointPersist=true";
        assert.match(
            said({ "feature-gates": persist }).join(),
            /^etcdFlags\.feature-gates: Set .*LeaseCheckpoint to true/,
        );
        assert.deepEqual(said({ "feature-gates": `LeaseCheckpoint=true,${persist}` }), []);
    });

    it("are refused with a value that etcd does not start with", () => {
        const refused = (flag: string, value: string, version = "3.6.16") =>
            said({ [flag]: value }, { version }).length > 0;
        assert.deepEqual(
            ["CompactHashCheck=true", "CompactHashChek=true", "CompactHashCheck", "FastLeaseKeepAlive=true"].map(
                (gate) => refused("feature-gates", gate),
            ),
            [false, true, true, true],
        );
        assert.equal(refused("feature-gates", "FastLeaseKeepAlive=true", "3.7.3"), false);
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
