// The manual's limits for GKE Autopilot, which rejects a pod that requests more than 10Gi of ephemeral storage.
import assert from "node:assert/strict";

import type { V1Container, V1PodSpec } from "@kubernetes/client-node";

import type { EtcdClusterArgs } from "../../../components";
import { parseQuantity } from "../../../components/etcd-cluster/settings/values/quantity";
import { registerCluster } from "../../support/unit/component";

const GI = 2 ** 30;
const SCHEDULED = { schedule: "@daily", s3: { bucket: "bucket", region: "eu-west-1" } };
const CONTINUOUS = { ...SCHEDULED, recoveryWindow: "1d" };

/** Autopilot gives 1Gi to a container that requests none. */
const requestOf = ({ resources }: V1Container): number =>
    parseQuantity(resources?.requests?.["ephemeral-storage"] ?? "1Gi")!;

function podRequest({ initContainers = [], containers }: V1PodSpec): number {
    const total = containers.map(requestOf).reduce((sum, each) => sum + each);
    return Math.max(total, ...initContainers.map(requestOf));
}

async function largestRequest(args: EtcdClusterArgs): Promise<number> {
    const [, registered] = await registerCluster({ storageSize: "64Gi", ...args });
    type Workload = { spec?: { template?: { spec: V1PodSpec }; jobTemplate?: Workload } };
    const pods = registered.flatMap(({ inputs }) => {
        const workload = inputs as Workload;
        return (workload.spec?.jobTemplate ?? workload).spec?.template?.spec ?? [];
    });
    return Math.max(...pods.map(podRequest));
}

describe("the largest request for ephemeral storage on GKE Autopilot", () => {
    it("is below the limit with the largest default quota", async () => {
        assert.equal(await largestRequest({ backup: CONTINUOUS }), 8.5 * GI);
    });

    it("reaches the limit at the quotas that the manual names", async () => {
        assert.equal(await largestRequest({ backup: CONTINUOUS, quotaBackendBytes: "2560Mi" }), 10 * GI);
        assert.equal(await largestRequest({ backup: SCHEDULED, quotaBackendBytes: "4480Mi" }), 10 * GI);
    });
});
