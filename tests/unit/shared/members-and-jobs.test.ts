// The settings that apply only to the members, or only to the other pods.
import assert from "node:assert/strict";

import type { V1CronJobSpec, V1Job, V1JobSpec } from "@kubernetes/client-node";

import type { EtcdClusterArgs } from "../../../components";
import { raisedRequestsWarning } from "../../../components/etcd-cluster/update/preflight/raised-requests";
import { registerCluster } from "../../support/unit/component";
import { warningsDuring } from "../../support/unit/mocks";

async function workloads(args: EtcdClusterArgs): Promise<Record<"members" | "job", V1Job>> {
    const [, registered] = await registerCluster({ tls: "off", ...args });
    const of = (kind: string) => registered.find(({ type }) => type.endsWith(kind))!.inputs as V1Job;
    return { members: of(":StatefulSet"), job: of(":Job") };
}

const INJECT = "sidecar.istio.io/inject";

describe("members and Jobs", () => {
    it("get their own labels and annotations, and opt out of a mesh separately", async () => {
        const { members, job } = await workloads({
            podAnnotations: { a: "all" },
            memberLabels: { [INJECT]: "true" },
            jobAnnotations: { a: "job" },
        });
        const found = [members, job].map(({ spec }) => [
            spec!.template.metadata!.labels![INJECT],
            spec!.template.metadata!.annotations!.a,
        ]);
        assert.deepEqual(found, [
            ["true", "all"],
            ["false", "job"],
        ]);
    });

    it("let jobAnnotations pin only the nodes of pods that end", async () => {
        const pins = {
            "karpenter.sh/do-not-disrupt": "true",
            "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
        };
        const backup = {
            schedule: "@daily",
            s3: { bucket: "backups", secret: "keys", region: "eu-central-1" },
            recoveryWindow: "7d",
        };
        const [, registered] = await registerCluster({ tls: "off", backup, jobAnnotations: { ...pins, a: "job" } });
        const namesOn = (kind: string) =>
            registered
                .filter(({ type }) => type.endsWith(kind))
                .map(({ inputs }) => inputs.spec as V1JobSpec & Partial<V1CronJobSpec>)
                .map((spec) => (spec.jobTemplate?.spec ?? spec).template.metadata!.annotations!)
                .map((annotations) => [...Object.keys(pins), "a"].filter((name) => name in annotations).join());
        assert.deepEqual(namesOn(":Deployment"), ["a", "a"]);
        assert.deepEqual(new Set(namesOn("Job")), new Set([[...Object.keys(pins), "a"].join()]));
    });

    it("cause a warning if a setting for all pods asks for a sidecar", async () => {
        const podLabels = { [INJECT]: "true" };
        assert.match((await warningsDuring(() => workloads({ podLabels }))).join(), /Move it to memberLabels/);
        assert.deepEqual(await warningsDuring(() => workloads({ podLabels, jobLabels: podLabels })), []);
    });

    it("share pod.affinity, except for required anti-affinity to the members", async () => {
        const terms = [
            { matchLabels: { app: "etcd" } },
            { matchExpressions: [{ key: "app", operator: "In", values: ["etcd"] }] },
            { matchExpressions: [{ key: "k8s-app", operator: "Exists" }] },
            { matchLabels: { app: "noisy" } },
            { matchExpressions: [{ key: "app", operator: "NotIn", values: ["etcd"] }] },
        ].map((labelSelector) => ({ labelSelector, topologyKey: "kubernetes.io/hostname" }));
        const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
        const { members, job } = await workloads({
            pod: { affinity },
            memberAffinity: { podAffinity: {} },
            jobAffinity: { nodeAffinity: {} },
        });
        const [ofMembers, ofJob] = [members, job].map(({ spec }) => spec!.template.spec!.affinity!);
        assert.deepEqual(ofMembers!.podAntiAffinity!.requiredDuringSchedulingIgnoredDuringExecution, terms);
        assert.deepEqual([ofMembers!.podAffinity, ofMembers!.nodeAffinity], [{}, undefined]);
        assert.deepEqual(ofJob, {
            podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms.slice(3) },
            nodeAffinity: {},
        });
    });

    it("cause a warning with the matching settings if the platform raises their requests", async () => {
        const { members } = await workloads({});
        const raised = JSON.parse(JSON.stringify(members).replace(/"cpu":"\d+m"/g, '"cpu":"250m"'));
        assert.match(
            raisedRequestsWarning(members, raised)!,
            /:\n.* helperResources.requests.cpu 250m\n.* resources.requests.cpu 250m$/,
        );
        assert.equal(raisedRequestsWarning(members, members), undefined);
    });
});
