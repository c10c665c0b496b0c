// Copies a stack's namespace into another, as Velero does when it restores a backup with a namespace mapping.
import { execFile } from "child_process";
import { promisify } from "util";

import type {
    V1Job,
    V1ObjectMeta,
    V1PersistentVolumeClaim,
    V1Pod,
    V1RoleBinding,
    V1Service,
} from "@kubernetes/client-node";

import { freeze, volumeOfClaim } from "./disks";
import { kubectlWith } from "./kubectl";
import type { EtcdStack } from "./stack";

/** In Velero's order: pods come before the objects that own them. */
const KINDS = [
    ...["role", "serviceaccount", "rolebinding", "secret", "configmap", "pod", "replicaset", "service"],
    ...["controllerrevision", "cronjob", "deployment", "job", "networkpolicy", "pdb", "statefulset"],
];

/** The objects that every test namespace has from the start. */
const PRESENT = /^(default|kube-root-ca\.crt|(.*-)?deployer)$/;

const NODE = "volume.kubernetes.io/selected-node";
const JOB_UIDS = ["controller-uid", "batch.kubernetes.io/controller-uid"];

interface Item {
    kind: string;
    metadata: V1ObjectMeta;
    status?: { phase?: string; completionTime?: string };
}

const list = async <T>(stack: EtcdStack, kinds: string): Promise<T[]> =>
    JSON.parse(await stack.kubectl("get", kinds, "--show-managed-fields", "-o", "json")).items;

const create = ({ namespace }: EtcdStack, items: object[]) =>
    kubectlWith(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "-n", namespace, "create", "-f", "-");

const isFinished = ({ status }: Item): boolean =>
    status?.completionTime !== undefined || status?.phase === "Succeeded" || status?.phase === "Failed";

export async function copyNamespace(from: EtcdStack, to: EtcdStack): Promise<void> {
    for (const claim of await list<V1PersistentVolumeClaim>(from, "pvc")) {
        await copyVolume(from, to, claim);
    }
    const items = await list<Item>(from, KINDS.join());
    const restored = items.filter((item) => !PRESENT.test(item.metadata.name!) && !isFinished(item));
    await create(
        to,
        restored.map((item) => restorable(item, to.namespace)),
    );
}

/** Provisions a volume, and fills it with a crash-consistent copy. Velero restores the PVC's field managers too. */
async function copyVolume(from: EtcdStack, to: EtcdStack, claim: V1PersistentVolumeClaim): Promise<void> {
    const { name, labels, annotations, managedFields } = claim.metadata!;
    const metadata = { name, labels, annotations: { [NODE]: annotations![NODE] } };
    await create(to, [{ ...claim, metadata, spec: { ...claim.spec, volumeName: undefined }, status: undefined }]);
    await to.kubectl("wait", `pvc/${name}`, "--for=jsonpath={.status.phase}=Bound", "--timeout=120s");
    await to.kubectl("patch", "pvc", name!, "--type=merge", "-p", JSON.stringify({ metadata: { managedFields } }));
    const source = await volumeOfClaim(from, name!);
    const target = await volumeOfClaim(to, name!);
    const thaw = await freeze(source);
    await promisify(execFile)("cp", ["--archive", `${source}/.`, target]).finally(thaw);
}

/** The object without the fields that belong to the original. */
function restorable(item: Item, namespace: string): object {
    const { name, labels, annotations } = item.metadata;
    const copy: object = { ...item, metadata: { name, labels, annotations }, status: undefined };
    if (item.kind === "Pod") {
        Object.assign((copy as V1Pod).spec!, { nodeName: undefined, priority: undefined });
    } else if (item.kind === "Service" && (copy as V1Service).spec!.clusterIP !== "None") {
        Object.assign((copy as V1Service).spec!, { clusterIP: undefined, clusterIPs: undefined });
    } else if (item.kind === "RoleBinding") {
        (copy as V1RoleBinding).subjects!.forEach((subject) => (subject.namespace = namespace));
    } else if (item.kind === "Job") {
        const { selector, template } = (copy as V1Job).spec!;
        for (const label of JOB_UIDS) {
            delete selector!.matchLabels![label];
            delete template.metadata!.labels![label];
            delete labels![label];
        }
    }
    return copy;
}
