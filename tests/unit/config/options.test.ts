// Defaults, object names, quantities and versions.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { EtcdRights } from "../../../components/etcd-cluster/settings/types/clients";
import { parseQuantity } from "../../../components/etcd-cluster/settings/values/quantity";
import {
    isSafeVersion,
    isSupportedVersion,
    versionOfImage,
} from "../../../components/etcd-cluster/settings/formats/versions";
import { caName, clusterUrl, labelsOf, memberHost, namesOf, tlsName } from "../../../components/etcd-cluster/names";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { DEFAULTS } from "../../support/unit/argument-cases";

describe("options", () => {
    it("have these defaults", () => {
        assert.deepEqual(resolve({}), { ...resolve({}), ...DEFAULTS });
    });

    it("bootstrap with at most three members, and never more than replicas", () => {
        const sizes = [1, 2, 3, 5, 9].map((replicas) => resolve({ replicas }).initialClusterSize);
        assert.deepEqual(sizes, [1, 2, 3, 3, 3]);
        assert.equal(resolve({ replicas: 5, initialClusterSize: 5 }).initialClusterSize, 5);
        // The key stays in the configuration after bootstrap, so it must not block a scale-down.
        assert.equal(resolve({ replicas: 3, initialClusterSize: 5 }).initialClusterSize, 3);
    });

    it("derive a quota that fits the volume twice, plus 512Mi, up to etcd's default", () => {
        const quota = (storageSize: string) => resolve({ storageSize }).quotaBackendBytes / 2 ** 20;
        const sizes = ["256Mi", "512Mi", "1Gi", "2Gi", "4Gi", "4607Mi", "4608Mi", "5Gi", "1Ti", "8E"];
        assert.deepEqual(sizes.map(quota), [64, 128, 256, 768, 1792, 2047.5, 2048, 2048, 2048, 2048]);
        for (let size = 1024; size <= 8192; size += 7) {
            assert.ok(2 * quota(`${size}Mi`) + 512 <= size, `${size}Mi`);
        }
    });

    it("have the quota that docs/production.md says they have", () => {
        const text = fs.readFileSync(path.join(__dirname, "../../../docs/production.md"), "utf8");
        const rows = [...text.matchAll(/^\| (\d+Gi)(?: and more|, the default)? \| (\d+[MG]i)\b/gm)];
        assert.equal(rows.length, 4);
        for (const [row, storageSize, quota] of rows) {
            assert.equal(resolve({ storageSize }).quotaBackendBytes, parseQuantity(quota!), row);
        }
    });

    it("round an explicit quota down to whole bytes", () => {
        const quota = (quotaBackendBytes: string) =>
            resolve({ storageSize: "64Gi", quotaBackendBytes }).quotaBackendBytes;
        const values = ["16Mi", "8Gi", "0.1Gi", "1e9", "33554433"].map(quota);
        assert.deepEqual(values, [2 ** 24, 2 ** 33, 107374182, 1e9, 33554433]);
    });

    it("derive version and image from each other", () => {
        assert.equal(resolve({ version: "v3.5.32" }).images.etcd, "gcr.io/etcd-development/etcd:v3.5.32");
        assert.equal(resolve({ image: "mirror/etcd:v3.5.40-arm64" }).version, "3.5.40");
        assert.equal(resolve({ image: "mirror/etcd:prod", version: "3.7.2" }).version, "3.7.2");
    });

    it("merge permissions on the same range, because etcd stores only one", () => {
        const { Read, Write, ReadWrite } = EtcdRights;
        const rights = (...named: EtcdRights[]) =>
            resolve({
                clients: { a: { access: named.map((each) => ({ prefix: "a/", rights: each })) } },
            }).clients[0]!.grants.map((grant) => grant.rights);
        assert.deepEqual(rights(Read, Write), [ReadWrite]);
        assert.deepEqual(rights(Write, Write), [Write]);
        assert.deepEqual(rights(Read, ReadWrite, Read), [ReadWrite]);
        const access = [{ prefix: "a/" }, { key: "a/", rights: Read }, { key: "a/", rangeEnd: "b", rights: Read }];
        assert.equal(resolve({ clients: { a: { access } } }).clients[0]!.grants.length, 3);
    });
});

describe("names", () => {
    it("derive from the cluster name and are stable", () => {
        assert.deepEqual(namesOf("etcd"), {
            statefulSet: "etcd",
            headlessService: "etcd",
            clientService: "etcd-client",
            clusterState: "etcd-formation",
            recoveryRequest: "etcd-recovery",
            serviceAccount: "etcd",
            role: "etcd",
            disruptionBudget: "etcd",
            networkPolicy: "etcd",
            egressPolicy: "etcd-egress",
            restore: "etcd-restore",
            rollout: "etcd-rollout",
            rootPasswordSecret: "etcd-root-password",
            ca: "etcd-ca",
            selfSigned: "etcd-self-signed",
            storageCheck: "etcd-storage",
            tlsCheck: "etcd-tls-check",
            backup: "etcd-backup",
            beforeChange: "etcd-before-change",
            backupGate: "etcd-backup-gate",
            backupCheck: "etcd-backup-check",
            backupVolume: "etcd-backup-volume",
            backupIdentity: "etcd-backup-identity",
            backupSurvey: "etcd-backup-survey",
            backupList: "etcd-backup-list",
            commandRequest: "etcd-recovery-command",
            archiver: "etcd-archiver",
            replayTemplate: "etcd-replay-template",
            restoreTemplate: "etcd-restore-template",
            restoreNow: "etcd-restore-now",
            backupMetrics: "etcd-backup-metrics",
            dashboard: "etcd-dashboard",
            defragmentation: "etcd-defrag",
            replacement: "etcd-repair",
            certificates: "etcd-certificates",
        });
        assert.deepEqual(labelsOf("etcd"), { "k8s-app": "etcd", app: "etcd" });
        assert.equal(memberHost("e", 4, "n", "d.local"), "e-4.e.n.svc.d.local");
        assert.equal(clusterUrl("https", "e", "n", "d.local"), "https://e-client.n.svc.d.local:2379");
    });
});

describe("CA and TLS Secret names", () => {
    it("have no suffix for the first CA", () => {
        assert.equal(caName("etcd", 1), "etcd-ca");
        assert.equal(tlsName("etcd", [1]), "etcd-tls");
    });

    it("differ for each CA and for each ordered list of CAs", () => {
        const lists = [[1], [2], [1, 2], [2, 1], [12], [1, 2, 3], [1, 23], [11], [1, 1]];
        assert.equal(new Set(lists.map((list) => tlsName("etcd", list))).size, lists.length);
        assert.equal(tlsName("etcd", [2, 1]), "etcd-tls-2-1");
        assert.equal(caName("etcd", 12), "etcd-ca-12");
    });
});

describe("quantities", () => {
    it("are parsed as Kubernetes parses them", () => {
        const values = ["1Gi", "500m", "2e3", "1.5k", "0", "1E", "100"].map(parseQuantity);
        assert.deepEqual(values, [2 ** 30, 0.5, 2000, 1500, 0, 1e18, 100]);
        for (const text of ["", "Gi", "1GB", "1 Gi", "one", "1gi", "--1", "1e"]) {
            assert.equal(parseQuantity(text), undefined, text);
        }
    });
});

describe("versions", () => {
    it("are supported from the minimum patch of each minor version", () => {
        for (const version of ["3.4.42", "3.5.32", "3.6.12", "3.7.1", "v3.6.16", "3.6.100"]) {
            assert.ok(isSupportedVersion(version), version);
        }
        for (const version of [
            "3.4.41",
            "3.5.31",
            "3.6.11",
            "3.7.0",
            "3.3.27",
            "3.8.1",
            "4.6.16",
            "3.6",
            "3.6.16-rc.0",
        ]) {
            assert.ok(!isSupportedVersion(version), version);
        }
    });

    it("are safe from the patch that fixed the known vulnerabilities, and never in 3.4", () => {
        for (const version of ["3.5.37", "3.6.18", "3.7.5", "v3.6.19"]) {
            assert.ok(isSafeVersion(version), version);
        }
        for (const version of ["3.4.42", "3.4.45", "3.4.99", "3.5.36", "3.6.17", "3.7.4", "3.8.0", "latest"]) {
            assert.ok(!isSafeVersion(version), version);
        }
    });

    it("are read from an image's tag", () => {
        assert.equal(versionOfImage("gcr.io/etcd-development/etcd:v3.6.16"), "3.6.16");
        assert.equal(versionOfImage(`localhost:5000/etcd:3.5.40-amd64@sha256:${"0".repeat(64)}`), "3.5.40");
        for (const image of ["etcd", "localhost:5000/etcd", "etcd:latest", `etcd@sha256:${"0".repeat(64)}`]) {
            assert.equal(versionOfImage(image), undefined, image);
        }
    });
});
