/** The command works only with pods of its own contract version. Any other cluster gets this one refusal. */
import type { KubernetesObject, V1Job, V1Pod } from "@kubernetes/client-node";

import { CONTRACT, CONTRACT_VERSION } from "../../components/etcd-cluster/for-cli";
import { Refusal } from "../terminal/errors";

export interface OtherVersion {
    problem: string;
    /** What to do about it, as sentences. */
    advice: string;
    isNewer: boolean;
}

const UPGRADE = "Run pulumi up with this version, or use the etcd-cluster of that one.";
const CONFIG_KEYS =
    "Without a quorum, recover with the config keys, which also finishes the upgrade: see docs/config-procedures.md.";
const INSTALL = "Use the etcd-cluster of the package that last updated the stack.";

/** The version of a pod, or of the pod template of a StatefulSet or a Job. */
function versionOf(object: KubernetesObject): number {
    const { metadata } = (object as V1Job).spec?.template ?? object;
    return Number(metadata?.annotations?.[CONTRACT] ?? 0);
}

export const hasOwnVersion = (pod: V1Pod): boolean => versionOf(pod) === CONTRACT_VERSION;

export function findOtherVersion(objects: KubernetesObject[]): OtherVersion | undefined {
    const others = objects.filter((each) => versionOf(each) !== CONTRACT_VERSION);
    if (others.length === 0) {
        return undefined;
    }
    const isNewer = others.some((each) => versionOf(each) > CONTRACT_VERSION);
    const names = others.map(({ kind, metadata }) => `${kind} ${metadata?.name}`).join(", ");
    return {
        problem: `${isNewer ? "A newer" : "An older"} version of this package has created ${names}.`,
        advice: isNewer ? INSTALL : `${UPGRADE} ${CONFIG_KEYS}`,
        isNewer,
    };
}

export function refuseOtherVersion(objects: KubernetesObject[]): void {
    const other = findOtherVersion(objects);
    if (other) {
        throw new Refusal(`this command needs pods of its own version. ${other.problem} ${other.advice}`);
    }
}
