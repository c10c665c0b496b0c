/**
 * Lists the objects that the settings name and that the component does not create. Each missing one would fail an update of its own,
 * some only after the rollout. Only the answer NotFound counts, because a deployer need not have the permission to read them.
 */
import { CERT_MANAGER_GROUP, parseIssuer } from "../../settings/formats/tls-issuer";
import type { EtcdClusterArgs } from "../../settings/types";
import type { EtcdRecoverStore } from "../../settings/types/backup";
import { readSecretMetadata, rejectionOf, tryRequest, type ApiServer } from "../api/api-server";
import { kubectlFor } from "../api/commands";

export interface Prerequisite {
    /** The setting that names it. */
    setting: string;
    kind: string;
    name: string;
    /** The next step, for a message. */
    advice: string;
    /** Whether an update can succeed without it. */
    isOptional?: boolean;
    checkMissing(): Promise<boolean>;
}

/** Reads an object by its name. */
type Read = (name: string) => Promise<unknown>;

/** `namespace` is the cluster's, if it is known. A name in `args` that is still an Output is left out. */
export function listPrerequisites(api: ApiServer, args: EtcdClusterArgs, namespace?: string): Prerequisite[] {
    const all = [
        ...namespaces(api, args),
        ...(namespace === undefined ? [] : namespacedObjects(api, args, namespace)),
        ...classes(api, args),
        ...definitions(api, args),
        ...issuer(api, args, namespace),
    ];
    return all.filter((each, index) => index === all.findIndex((other) => labelOf(other) === labelOf(each)));
}

export const labelOf = ({ kind, name }: { kind: string; name: string }): string => `${kind} ${name}`;

export async function findMissing(prerequisites: Prerequisite[]): Promise<Prerequisite[]> {
    const answers = await Promise.all(prerequisites.map((each) => each.checkMissing()));
    return prerequisites.filter((_, index) => answers[index]);
}

const checkNotFound = async (request: Promise<unknown>): Promise<boolean> =>
    (await rejectionOf(request))?.reason === "NotFound";

/** Returns a function that yields the object of that kind that a setting names, or nothing if the setting has no name. */
const objectOfKind =
    (kind: string, advice: string, read: Read) =>
    (setting: string, name: unknown, isOptional = false): Prerequisite[] =>
        typeof name === "string" && name !== ""
            ? [{ setting, kind, name, advice, isOptional, checkMissing: () => checkNotFound(read(name)) }]
            : [];

const clusterObjects =
    ({ custom }: ApiServer, group: string, plural: string): Read =>
    (name) =>
        custom.getClusterCustomObject({ group, version: "v1", plural, name });

function namespaces(api: ApiServer, { namespace, clients = {} }: EtcdClusterArgs): Prerequisite[] {
    const named = objectOfKind("Namespace", "", (name) => api.core.readNamespace({ name }));
    const all = [
        ...named("namespace", namespace),
        ...Object.entries(clients).flatMap(([client, fields]) =>
            named(`clients.${client}.namespace`, fields.namespace),
        ),
    ];
    return all.map((each) => ({
        ...each,
        advice: `To create it:\n    ${kubectlFor(api)} create namespace ${each.name}`,
    }));
}

function namespacedObjects({ core }: ApiServer, args: EtcdClusterArgs, namespace: string): Prerequisite[] {
    const advice = `Create it in namespace ${namespace}.`;
    const secret = objectOfKind("Secret", advice, (name) => readSecretMetadata(core, namespace, name));
    const pvc = objectOfKind("PersistentVolumeClaim", advice, (name) =>
        core.readNamespacedPersistentVolumeClaim({ name, namespace }),
    );
    const account = objectOfKind("ServiceAccount", advice, (name) =>
        core.readNamespacedServiceAccount({ name, namespace }),
    );
    const ofStore = (setting: string, store: EtcdRecoverStore | undefined, isOptional: boolean) => [
        ...secret(`${setting}.s3.secret`, store?.s3?.secret, isOptional),
        ...secret(`${setting}.azure.secret`, store?.azure?.secret, isOptional),
        ...secret(`${setting}.gcs.secret`, store?.gcs?.secret, isOptional),
        ...secret(`${setting}.encryptionKeySecret`, store?.encryptionKeySecret, isOptional),
        ...pvc(`${setting}.volume`, store?.volume, isOptional),
        ...account(`${setting}.serviceAccountName`, store?.serviceAccountName, isOptional),
    ];
    const pullSecrets: unknown[] = Array.isArray(args.imagePullSecrets) ? args.imagePullSecrets : [];
    return [
        ...secret("rootPasswordSecret", args.rootPasswordSecret),
        ...secret("tlsSecret", args.tlsSecret),
        ...secret("tlsMigration.secret", args.tlsMigration?.secret),
        ...ofStore("backup", args.backup, args.backup?.check === "off"),
        ...ofStore("recoverStore", args.recoverStore, true),
        // The kubelet tries the pull without a Secret that is missing.
        ...pullSecrets.flatMap((name) => secret("imagePullSecrets", name, true)),
    ];
}

function classes(api: ApiServer, args: EtcdClusterArgs): Prerequisite[] {
    const advice = "Create it, or name another.";
    const priority = objectOfKind("PriorityClass", advice, clusterObjects(api, "scheduling.k8s.io", "priorityclasses"));
    const storage = objectOfKind("StorageClass", advice, clusterObjects(api, "storage.k8s.io", "storageclasses"));
    // Volumes that were created by hand may name a class that has no object.
    const checkUnused = async (name: string): Promise<boolean> => {
        const volumes = await tryRequest(api.core.listPersistentVolume());
        return volumes?.items.every(({ spec }) => spec?.storageClassName !== name) ?? false;
    };
    return [
        ...priority("priorityClassName", args.priorityClassName),
        ...storage("storageClass", args.storageClass).map((each) => ({
            ...each,
            checkMissing: async () => (await each.checkMissing()) && checkUnused(each.name),
        })),
    ];
}

/** Asks the API server's discovery, which every user may read, in contrast to the CustomResourceDefinitions. */
function definitions({ custom }: ApiServer, { monitoring, tls, tlsMigration }: EtcdClusterArgs): Prerequisite[] {
    const defined = (setting: string, group: string, plurals: string[], advice: string): Prerequisite[] =>
        plurals.map((plural) => ({
            setting,
            kind: "CustomResourceDefinition",
            name: `${plural}.${group}`,
            advice,
            checkMissing: () =>
                custom.getAPIResources({ group, version: "v1" }).then(
                    ({ resources }) => !resources.some(({ name }) => name === plural),
                    ({ code }: { code?: unknown }) => code === 404,
                ),
        }));
    const operator = "Install the Prometheus operator, or run pulumi config rm monitoring.";
    return [
        ...(monitoring?.enabled
            ? defined("monitoring", "monitoring.coreos.com", ["podmonitors", "prometheusrules"], operator)
            : []),
        ...([tls, tlsMigration?.from].includes("cert-manager")
            ? defined("tls", CERT_MANAGER_GROUP, ["certificates"], "Install cert-manager.")
            : []),
    ];
}

/** An external issuer's version and scope are not known. */
function issuer(api: ApiServer, { tlsIssuer }: EtcdClusterArgs, namespace?: string): Prerequisite[] {
    const reference = typeof tlsIssuer === "string" ? parseIssuer(tlsIssuer) : undefined;
    if (reference?.group !== CERT_MANAGER_GROUP || namespace === undefined) {
        return [];
    }
    const { group, kind } = reference;
    const read: Read =
        kind === "ClusterIssuer"
            ? clusterObjects(api, group, "clusterissuers")
            : (name) =>
                  api.custom.getNamespacedCustomObject({ group, version: "v1", namespace, plural: "issuers", name });
    return objectOfKind(kind, "Create it, or name another.", read)("tlsIssuer", reference.name);
}
