// Errors that a new user meets name their cause, and give only advice that fits the command.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";

import { openSnapshot } from "../../../cli/backups/snapshot-forms";
import type { Cluster } from "../../../cli/cluster/cluster";
import { createNamespace } from "../../../cli/features/check/namespace";
import { openSource } from "../../../cli/features/restore/source";
import { CLI_BIN } from "../../../tools/cli/etcd-cluster";
import { cluster } from "../../support/unit/cli-view";

describe("a snapshot file that does not exist", () => {
    it("is explained with the sources in the store only by restore, which takes them", async () => {
        await assert.rejects(openSource(cluster, "latest", Infinity), /latest is not a file\. .* backup:latest\.$/);
        await assert.rejects(openSnapshot("backup:latest"), /backup:latest is not a file\.$/);
    });
});

describe("a check whose namespace cannot be created", () => {
    it("says why, also if the namespace cannot be deleted either", async () => {
        const unreachable = {
            namespace: "check",
            write: () => Promise.reject(new Error("connection refused")),
            kubectl: { run: async () => ({ status: 1 }) },
            kubectlCommand: (words: string) => `kubectl ${words}`,
        } as unknown as Cluster;
        await assert.rejects(createNamespace(unreachable, {}), /connection refused\n.* kubectl delete namespace check/);
    });
});

describe("an option of etcdctl without -- before it", () => {
    it("is refused with the place where it belongs", () => {
        const command = [`${CLI_BIN}/etcd-cluster`, "etcdctl", "get", "--prefix", "/orders/"];
        const { status, stderr } = spawnSync(process.execPath, command, { encoding: "utf8" });
        assert.equal(status, 2);
        assert.match(stderr, /unknown option '--prefix'\nThe arguments of etcdctl go after --/);
    });
});
