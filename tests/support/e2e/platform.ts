// A platform that interferes: a mutating webhook, and a cleaner of finished Jobs. The webhook runs in the test process, which shares
// the API server's loopback interface.
import { once } from "events";
import * as https from "https";
import type { AddressInfo } from "net";
import { json } from "stream/consumers";

import type { KubernetesObject, V1Job, V1PodSpec } from "@kubernetes/client-node";

import { parseQuantity } from "../../../components/etcd-cluster/settings/values/quantity";
import { TestCa } from "../shell/tls";
import { repeatDuring, waitFor } from "../shell/wait";
import { read } from "./api";
import { kubectl, kubectlWith } from "./kubectl";

/** A pod with this label gets a sidecar that never exits. */
export const MESH_LABEL = "mesh.example.org/inject";
export const SIDECAR = "mesh-proxy";

/** Nothing listens on that port. `NO_PROXY` lacks the cluster domain, as it often does. */
const PROXY = {
    HTTP_PROXY: "http://127.0.0.1:9",
    HTTPS_PROXY: "http://127.0.0.1:9",
    http_proxy: "http://127.0.0.1:9",
    https_proxy: "http://127.0.0.1:9",
    NO_PROXY: "localhost,127.0.0.1,.svc,10.96.0.1",
};
/** Those of GKE Autopilot, which applies them to pod templates too. */
const MINIMUM_REQUESTS = { cpu: "50m", memory: "52Mi" };
const CLEANER_DELAY_MS = 5000;

const POD_SPECS: Record<string, string> = {
    Pod: "/spec",
    Job: "/spec/template/spec",
    StatefulSet: "/spec/template/spec",
    Deployment: "/spec/template/spec",
    CronJob: "/spec/jobTemplate/spec/template/spec",
};

/** The JSON patch for an object. */
function mutation(object: KubernetesObject): object[] {
    const path = POD_SPECS[object.kind!]!;
    const spec = path
        .split("/")
        .slice(1)
        .reduce<object>((part, key) => Reflect.get(part, key), object) as V1PodSpec;
    for (const container of [...(spec.initContainers ?? []), ...spec.containers]) {
        const requests = container.resources?.requests ?? {};
        for (const [name, minimum] of Object.entries(MINIMUM_REQUESTS)) {
            if (name in requests && parseQuantity(requests[name]!)! < parseQuantity(minimum)!) {
                requests[name] = minimum;
            }
        }
        if (object.kind === "Pod") {
            container.env = [
                ...(container.env ?? []),
                ...Object.entries(PROXY).map(([name, value]) => ({ name, value })),
            ];
        }
    }
    if (object.kind === "Pod" && object.metadata?.labels?.[MESH_LABEL] === "true") {
        const { image, securityContext } = spec.initContainers![0]!;
        const command = ["/bin/sh", "-c", "trap exit TERM; while :; do sleep 1; done"];
        spec.containers.push({ name: SIDECAR, image, securityContext, command });
    }
    return [{ op: "replace", path, value: spec }];
}

/** Returns the function that stops it. */
export async function startWebhook(namespace: string): Promise<() => Promise<void>> {
    const ca = await TestCa.make();
    const files = await ca.sign({ commonName: "webhook", dnsNames: [], ipAddresses: ["127.0.0.1"] });
    let calls = 0;
    const server = https.createServer({ cert: files["tls.crt"], key: files["tls.key"] }, async (incoming, response) => {
        const { request, ...envelope } = (await json(incoming)) as {
            request: { uid: string; object: KubernetesObject };
        };
        const patch = Buffer.from(JSON.stringify(mutation(request.object))).toString("base64");
        calls++;
        response.setHeader("Content-Type", "application/json");
        response.end(
            JSON.stringify({
                ...envelope,
                response: { uid: request.uid, allowed: true, patchType: "JSONPatch", patch },
            }),
        );
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const rule = (group: string, resources: string[], operations: string[]) => ({
        apiGroups: [group],
        apiVersions: ["v1"],
        resources,
        operations,
    });
    const webhook = {
        name: "platform.example.org",
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
        timeoutSeconds: 30,
        namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
        clientConfig: {
            url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
            caBundle: Buffer.from(ca.pem).toString("base64"),
        },
        rules: [
            rule("", ["pods"], ["CREATE"]),
            rule("apps", ["statefulsets", "deployments"], ["CREATE", "UPDATE"]),
            rule("batch", ["jobs", "cronjobs"], ["CREATE", "UPDATE"]),
        ],
    };
    const kind = "MutatingWebhookConfiguration";
    const configuration = {
        apiVersion: "admissionregistration.k8s.io/v1",
        kind,
        metadata: { name: namespace },
        webhooks: [webhook],
    };
    await kubectlWith(JSON.stringify(configuration), "create", "-f", "-");
    await waitFor("the webhook", async () => {
        await kubectl("-n", namespace, "create", "job", "probe", "--image=none", "--dry-run=server");
        return calls > 0;
    });
    return async () => {
        await kubectl("delete", kind, namespace);
        server.closeAllConnections();
        server.close();
    };
}

async function deleteFinishedJobs(namespace: string): Promise<void> {
    const { items } = (await read(`/apis/batch/v1/namespaces/${namespace}/jobs`, {})) as { items: V1Job[] };
    for (const { metadata, status } of items) {
        const end = status?.conditions?.find(({ type }) => type === "Complete" || type === "Failed");
        if (end && Date.now() - new Date(end.lastTransitionTime!).getTime() > CLEANER_DELAY_MS) {
            await kubectl("-n", namespace, "delete", "job", metadata!.name!, "--ignore-not-found", "--wait=false");
        }
    }
}

/** Runs `work` while the platform changes the namespace's workloads and deletes its finished Jobs. */
export async function onInterferingPlatform(namespace: string, work: () => Promise<void>): Promise<void> {
    const stopWebhook = await startWebhook(namespace);
    await repeatDuring(work, 2000, () => deleteFinishedJobs(namespace)).finally(stopWebhook);
}
