// The objects that the command creates pass the same admission policies as those of the stack.
import assert from "node:assert/strict";

import type { KubernetesObject, V1Pod } from "@kubernetes/client-node";

import { startReader } from "../../../cli/backups/reader";
import { Client } from "../../../cli/features/check/client";
import { createNamespace } from "../../../cli/features/check/namespace";
import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { createRequest, type Request } from "../../../cli/cluster/recovery-request";
import type { View } from "../../../cli/cluster/view";
import { startRestoreJob } from "../../../cli/recovery/restore-job";
import { member, view } from "../../support/unit/cli-view";
import { registerCluster } from "../../support/unit/component";

const OWNER = { "example.org/owner": "team" };
const SETTINGS = {
    commonLabels: OWNER,
    commonAnnotations: OWNER,
    helperResources: { limits: { cpu: "500m" } },
    pod: { automountServiceAccountToken: false },
};

describe("an object that the command creates", () => {
    let reading: View;
    let created: KubernetesObject[];

    before(async () => {
        const backup = { schedule: "@daily", volume: "backups" };
        const [, registered] = await registerCluster({ name: "db", backup, ...SETTINGS });
        const objects = registered.map(({ inputs }) => inputs as KubernetesObject);
        const list = objects.find(({ metadata }) => metadata?.name === "db-backup-list");
        const run: Kubectl["run"] = async (args, { input } = {}) => {
            if (input) {
                created.push(JSON.parse(input));
            }
            const running = {
                items: [{ metadata: { name: "pod" }, status: { containerStatuses: [{ state: { running: {} } }] } }],
            };
            return { status: 0, stdout: input ?? JSON.stringify(args[1] === "job" ? list : running), stderr: "" };
        };
        const cluster = new Cluster("db", "infra", { run } as Kubectl);
        reading = view([member(0)], {
            cluster,
            objects,
            statefulSet: objects.find(({ kind }) => kind === "StatefulSet"),
        });
    });

    beforeEach(() => (created = []));

    it("has commonLabels and commonAnnotations, but no annotation that belongs to its template", async () => {
        const request = { request: "0 nonce", backup: "latest", confirmation: "confirmed" } as Request;
        await createRequest(reading, request);
        await startRestoreJob(reading, "db-replay-template", { RECOVERY: "0 nonce", SOURCE: "", SOURCE_USERS: "no" });
        await (await startReader(reading.cluster)).stop();
        await createNamespace(reading.cluster, SETTINGS);
        assert.deepEqual(
            created.map(({ kind, metadata }) => [kind, metadata!.labels!["example.org/owner"], metadata!.annotations]),
            [
                ["ConfigMap", "team", OWNER],
                ["Job", "team", { ...OWNER, "etcd-cluster/request": "0 nonce" }],
                ...["ServiceAccount", "RoleBinding", "Job", "Namespace"].map((kind) => [kind, "team", OWNER]),
            ],
        );
    });

    it("follows the pod settings and helperResources, if it is the client of the check", async () => {
        await new Client(reading.cluster).start(reading, SETTINGS);
        const { metadata, spec } = created[0] as V1Pod;
        assert.equal(metadata!.annotations!["example.org/owner"], "team");
        assert.equal(spec!.automountServiceAccountToken, false);
        assert.deepEqual(spec!.containers[0]!.resources!.limits, { cpu: "500m", memory: "256Mi" });
    });
});
