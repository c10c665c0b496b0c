/** The check's application: a pod that writes through the client Service, and logs each acknowledged write. */
import type { V1Pod, V1PodSpec, V1ResourceRequirements } from "@kubernetes/client-node";

import {
    CONTAINER,
    PVC_TEMPLATE,
    withDefaultResources,
    ETCDCTL,
    type PlainArgs,
} from "../../../components/etcd-cluster/for-cli";
import { execArguments, type Cluster } from "../../cluster/cluster";
import { succeeding } from "../../cluster/kubectl";
import type { View } from "../../cluster/view";

const POD = "client";
const RESOURCES = { requests: { cpu: "100m", memory: "128Mi" }, limits: { memory: "256Mi" } };

/** Each write is a new connection and login, so it also tests DNS, TLS and the NetworkPolicy. */
const WRITE = `trap exit TERM
n=0
while :; do
    n=$((n + 1))
    if sh ${ETCDCTL} --dial-timeout=5s put "/writes/$n" yes >/dev/null 2>&1; then
        echo "$n $(cut -d ' ' -f 1 /proc/uptime)"
    fi
    sleep 0.2
done`;

/** Writes 20 values of 500 kB. */
const LOAD = `for n in $(seq 20); do
    head -c 370000 /dev/urandom | base64 | sh ${ETCDCTL} put "/data/$n" || exit
done`;

const HASH = `set -o pipefail; sh ${ETCDCTL} --command-timeout=60s get --prefix /data/ | sha256sum`;

export interface Write {
    key: string;
    /** In seconds, on the monotonic clock of the pod's node. */
    time: number;
}

export class Client {
    constructor(private readonly cluster: Cluster) {}

    /** Starts the client as a copy of a member's pod, which has etcdctl, the credentials and what the platform requires. */
    async start({ statefulSet }: View, { helperResources }: PlainArgs): Promise<void> {
        const { metadata, spec } = statefulSet!.spec!.template;
        // Without the selector's labels, the pod is no member.
        const labels = { ...metadata!.labels, app: POD, "k8s-app": POD };
        await this.cluster.write<V1Pod>({
            apiVersion: "v1",
            kind: "Pod",
            metadata: { name: POD, labels, annotations: metadata!.annotations },
            spec: this.specFrom(spec!, withDefaultResources(RESOURCES, helperResources)),
        });
        const ready = ["wait", "--for=condition=Ready", `pod/${POD}`, "--timeout=10m"];
        await succeeding(this.cluster.kubectl.run(ready, { seconds: 610 }), `start pod ${POD}`);
    }

    private specFrom(member: V1PodSpec, resources: V1ResourceRequirements): V1PodSpec {
        const { name, image, imagePullPolicy, env, securityContext, volumeMounts } = member.containers.find(
            (each) => each.name === CONTAINER,
        )!;
        const endpoint = `https://${this.cluster.names.clientService}:2379`;
        const container = {
            ...{ name, image, imagePullPolicy, securityContext },
            // Kubernetes would expand $(NAME), and turns $$ into $.
            command: ["/toolbox/sh", "-c", WRITE.split("$").join("$$")],
            env: [...env!, { name: "ETCDCTL_ENDPOINTS", value: endpoint }],
            resources,
            volumeMounts: volumeMounts!.filter((mount) => mount.name !== PVC_TEMPLATE),
        };
        return {
            ...member,
            affinity: { nodeAffinity: member.affinity?.nodeAffinity },
            topologySpreadConstraints: undefined,
            // A restart would start counting again.
            restartPolicy: "Never",
            containers: [container],
        };
    }

    async load(): Promise<void> {
        await this.run(LOAD, "write the data");
    }

    readDataHash(): Promise<string> {
        return this.run(HASH, "read the data");
    }

    async readAcknowledged(): Promise<Write[]> {
        const log = await succeeding(this.cluster.kubectl.run(["logs", POD, "-c", CONTAINER]), "read the client's log");
        return [...log.matchAll(/^(\d+) ([\d.]+)\n/gm)].map(([, n, time]) => ({ key: `/writes/${n}`, time: +time! }));
    }

    async readStoredKeys(): Promise<Set<string>> {
        return new Set(
            (await this.run(`sh ${ETCDCTL} get --prefix --keys-only /writes/`, "read the keys")).split("\n"),
        );
    }

    private run(script: string, action: string): Promise<string> {
        return succeeding(this.cluster.kubectl.run(execArguments(POD, ["-c", script]), { seconds: 300 }), action);
    }
}
