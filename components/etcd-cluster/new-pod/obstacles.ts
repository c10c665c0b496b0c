/**
 * Finds out, before a member is stopped, what would keep its new pod from serving. `pulumi up` and the command share this check, and
 * each asks Kubernetes in its own way. A question without a clear answer finds nothing.
 */
import type { V1Pod, V1ResourceQuota, V1Secret, V1StatefulSet } from "@kubernetes/client-node";

import { CONTAINER, REFRESHING_UPDATE } from "../names";
import { podOf, refusesPod, remedyFor } from "./admission";
import { commonNameOf, findCertificateDefect, type Demands } from "./certificate";
import { quotaShortfall } from "./resource-quota";

/** The questions about the members' namespace. Each rejects if it has no answer. */
export interface Questions {
    /** Why Kubernetes would not create the pod. Empty if it would. */
    dryRun(pod: V1Pod): Promise<string>;
    listQuotas(): Promise<V1ResourceQuota[]>;
    isMissing(kind: "Secret" | "ConfigMap", name: string): Promise<boolean>;
    /** Only for the members' certificates. */
    readSecret(name: string): Promise<V1Secret | undefined>;
    listEtcdUsers(): Promise<string[]>;
}

export interface Obstacle {
    /**
     * `admission` and `missing` stop a new pod, and `certificate` also an etcd that restarts in its pod. With `common-name` a member
     * starts, but is unsafe.
     */
    kind: "admission" | "missing" | "certificate" | "common-name";
    /** A clause. */
    cause: string;
    remedy: string;
    manual: string;
    /** The Secret with the certificate, if that is the cause. */
    secret?: string;
}

const REFUSED_POD = "docs/troubleshooting.md, 'Kubernetes refuses a pod'";
const OWN_CERTIFICATE = "docs/tls-and-secrets.md, 'Supply your own certificate'";

/** The obstacles to the pods of `next`, when they replace those of `previous`. */
export async function findObstacles(
    questions: Questions,
    next: V1StatefulSet,
    previous?: V1StatefulSet,
): Promise<Obstacle[]> {
    const answers = await Promise.allSettled([
        findBadCertificate(questions, next),
        findRefusal(questions, next),
        previous && findShortfall(questions, next, previous),
        ...mountedBy(next).map(([kind, name]) => findMissing(questions, kind, name)),
    ]);
    return answers.flatMap((answer) => (answer.status === "fulfilled" && answer.value) || []);
}

/** A policy may judge the StatefulSet controller differently from the user who asks. */
const POLICY_REMEDY =
    "Change the policy, or the setting that it concerns. If it does not apply to the pods of a StatefulSet, set preflightChecks to false and run pulumi up.";

async function findRefusal(questions: Questions, set: V1StatefulSet): Promise<Obstacle | undefined> {
    const answer = await questions.dryRun(podOf(set));
    const cause = `Kubernetes refuses the members' pod: ${answer.replace(/\.$/, "")}`;
    return refusesPod(answer)
        ? { kind: "admission", cause, remedy: remedyFor(answer) ?? POLICY_REMEDY, manual: REFUSED_POD }
        : undefined;
}

async function findShortfall(
    questions: Questions,
    next: V1StatefulSet,
    previous: V1StatefulSet,
): Promise<Obstacle | undefined> {
    const cause = quotaShortfall(await questions.listQuotas(), next, previous);
    const remedy = "Raise the quota, or set lower resources.";
    return cause === undefined ? undefined : { kind: "admission", cause, remedy, manual: REFUSED_POD };
}

type Mounted = Parameters<Questions["isMissing"]>;

/** The objects without which the kubelet does not start the pod. */
function mountedBy({ spec }: V1StatefulSet): Mounted[] {
    const sources = (spec!.template.spec!.volumes ?? []).flatMap(
        ({ projected, secret, configMap }) =>
            projected?.sources ?? [{ configMap, secret: secret && { ...secret, name: secret.secretName } }],
    );
    return sources.flatMap(({ secret, configMap }): Mounted[] => {
        const { name, optional } = secret ?? configMap ?? {};
        return name && !optional ? [[secret ? "Secret" : "ConfigMap", name]] : [];
    });
}

async function findMissing(questions: Questions, ...[kind, name]: Mounted): Promise<Obstacle | undefined> {
    if (!(await questions.isMissing(kind, name))) {
        return undefined;
    }
    return {
        kind: "missing",
        cause: `the ${kind} ${name}, which the members mount, does not exist`,
        remedy: `If it is your own, create it. Otherwise run: ${REFRESHING_UPDATE}`,
        manual: REFUSED_POD,
    };
}

async function findBadCertificate(questions: Questions, set: V1StatefulSet): Promise<Obstacle | undefined> {
    const secretOf = (volume: string) =>
        set.spec!.template.spec!.volumes?.find(({ name }) => name === volume)?.secret?.secretName;
    const secret = secretOf("tls");
    const otherSecret = secretOf("other-tls");
    const own = secret === undefined ? undefined : await questions.readSecret(secret);
    if (!own) {
        return undefined;
    }
    const other = otherSecret === undefined ? undefined : await questions.readSecret(otherSecret);
    const certificate = fileOf(own, "tls.crt");
    const cas = fileOf(own, "ca.crt") + fileOf(other, "ca.crt");
    const defect = findCertificateDefect({ certificate, key: fileOf(own, "tls.key"), cas }, demandsOf(set));
    const found = {
        secret,
        remedy: "Put a correct certificate into that Secret, or fix the issuer that writes it.",
        manual: OWN_CERTIFICATE,
    };
    if (defect) {
        return { kind: "certificate", cause: `in the Secret ${secret}, ${defect}`, ...found };
    }
    const user = commonNameOf(certificate);
    const logsIn = variableOf(set, "TLS_CLIENT_AUTH") === "yes" && variableOf(set, "AUTH") !== "off";
    if (user && logsIn && (user === "root" || (await questions.listEtcdUsers()).includes(user))) {
        const cause = `the certificate in the Secret ${secret} has the common name ${user}, so with tlsClientAuth etcd's JSON gateway can take any caller for that etcd user`;
        return { kind: "common-name", cause, ...found };
    }
    return undefined;
}

const fileOf = (secret: V1Secret | undefined, key: string): string =>
    Buffer.from(secret?.data?.[key] ?? "", "base64").toString();

function variableOf({ spec }: V1StatefulSet, variable: string): string | undefined {
    const etcd = spec!.template.spec!.containers.find(({ name }) => name === CONTAINER);
    return etcd?.env?.find(({ name }) => name === variable)?.value;
}

/** What scripts/member/launch.sh and scripts/lib/pod.sh make etcd and its callers verify. A single member has no peers. */
function demandsOf(set: V1StatefulSet): Demands {
    const { name, namespace } = set.metadata!;
    const { replicas = 1, serviceName } = set.spec!;
    const service = `${serviceName}.${namespace}.svc`;
    const host = `${name}-0.${service}.${variableOf(set, "CLUSTER_DOMAIN")}`;
    const isClient = replicas > 1 || variableOf(set, "TLS_CLIENT_AUTH") === "yes";
    return {
        hosts: replicas > 1 ? [service, host] : [host],
        usages: isClient ? ["serverAuth", "clientAuth"] : ["serverAuth"],
    };
}
