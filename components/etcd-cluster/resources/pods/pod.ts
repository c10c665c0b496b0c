/** What all pods share: the toolbox with a shell, the security context, and the environment of the scripts. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { POD_CONSTANTS, JOB_CONSTANTS, UNJOINABLE_VERSIONS } from "../../contract/shared-constants";
import { labelsOf, namesOf, PASSWORD_KEY } from "../../names";
import { withDefaultResources } from "../../settings/formats/resources";
import type { Options, OptionsIn } from "../../settings/options";
import { schemeOf } from "../../settings/options/tls-sources";
import type { EtcdAffinity } from "../../settings/types/pods";
import { PACKED_MOUNT } from "../shared/scripts";
import { variables, type Variables } from "./variables";
import { OTHER_TLS_DIR, TLS_DIR } from "./volumes";

type Container = k8s.types.input.core.v1.Container;

/** A UID that owns nothing else. It is also the group of the volumes. */
export const USER = 65532;

/** A platform that assigns UIDs, such as OpenShift, rejects a pod that asks for one outside its range. */
export function podSecurity({ podSecurity: mode }: Options): k8s.types.input.core.v1.PodSecurityContext {
    return {
        runAsNonRoot: true,
        ...(mode === "fixed" && { runAsUser: USER, runAsGroup: USER, fsGroup: USER }),
        fsGroupChangePolicy: "OnRootMismatch",
        seccompProfile: { type: "RuntimeDefault" },
    };
}

export const RESTRICTED: k8s.types.input.core.v1.SecurityContext = {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    readOnlyRootFilesystem: true,
};

const TOOLBOX = { name: "toolbox", mountPath: "/toolbox" };
/** The resources of a container that does little work. GKE Autopilot would raise lower requests, and Pulumi would see a change in every update. */
export const SMALL = { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "128Mi" } };
/** The resources of a script that calls kubectl. On a busy node a container gets only its CPU request, and with 10m each call times out. */
export const WITH_KUBECTL = { requests: { cpu: "100m", memory: "128Mi" }, limits: { memory: "256Mi" } };

export const scriptCommand = (script: string) => ["/toolbox/sh", `/scripts/${script}`];

const INSTALL = [
    "/bin/busybox cp /bin/busybox /toolbox/busybox",
    "/toolbox/busybox --install /toolbox",
    "/toolbox/mkdir -p /toolbox/scripts",
    `for archive in ${PACKED_MOUNT.mountPath}/*; do /toolbox/tar -xzof $archive -C /toolbox/scripts; done`,
].join("; ");

/** The official etcd images have no shell, so init containers put a static busybox, the scripts and kubectl into /toolbox. */
export function initContainers(options: Options<"imagePullPolicy" | "helperResources" | "toolboxImage">): Container[] {
    const shared = {
        imagePullPolicy: options.imagePullPolicy,
        securityContext: RESTRICTED,
        volumeMounts: [TOOLBOX],
        resources: withDefaultResources(SMALL, options.helperResources),
    };
    return [
        {
            name: "toolbox",
            image: options.toolboxImage,
            command: ["/bin/busybox", "sh", "-ec", INSTALL],
            ...shared,
            volumeMounts: [TOOLBOX, PACKED_MOUNT],
        },
        {
            name: "kubectl",
            image: options.images.kubectl,
            command: ["/toolbox/busybox", "cp", "/bin/kubectl", "/toolbox/kubectl"],
            ...shared,
        },
    ];
}

const fromField = (name: string, fieldPath: string): k8s.types.input.core.v1.EnvVar => ({
    name,
    valueFrom: { fieldRef: { apiVersion: "v1", fieldPath } },
});

/** Distinguishes a pod from earlier pods of the same name. */
export const POD_UID = fromField("POD_UID", "metadata.uid");

export const SCRIPT_KEYS = [
    "clusterDomain",
    "rootPasswordSecretKey",
    "tlsClientAuth",
    "auth",
    "adopt",
    "joinExisting",
] as const;

/**
 * The variables that scripts/lib/env.sh requires. None depends on the number of members. None starts with ETCD_,
 * because etcd would read or log it. `pathPrefix` is for commands that users run in the pod.
 */
export function scriptEnvironment(
    options: OptionsIn<typeof SCRIPT_KEYS>,
    initialClusterToken: pulumi.Input<string>,
    pathPrefix = "",
): Variables {
    const names = namesOf(options.name);
    const { rootPasswordSecretKey: passwordKey } = options;
    return [
        fromField("POD_NAME", "metadata.name"),
        fromField("POD_NAMESPACE", "metadata.namespace"),
        ...variables({
            SET_NAME: names.statefulSet,
            SERVICE_NAME: names.headlessService,
            STABLE_ADDRESSES: options.stableAddresses && "yes",
            CLUSTER_DOMAIN: options.clusterDomain,
            CLUSTER_STATE_NAME: names.clusterState,
            REQUEST_NAME: names.recoveryRequest,
            INITIAL_CLUSTER_TOKEN: initialClusterToken,
            PATH: `${pathPrefix}/toolbox:/usr/local/bin:/usr/local/sbin:/usr/bin:/usr/sbin:/bin:/sbin`,
            HOME: "/state",
            ...POD_CONSTANTS,
            TLS_DIR: options.tls !== "off" && TLS_DIR,
            // A migration from `off` keeps HTTP beside HTTPS. Any other one trusts a second CA.
            ...(options.tlsMigration?.from === "off"
                ? { PLAIN_CLIENTS: "yes", URL_SCHEME: schemeOf(options) }
                : { TLS_OTHER_DIR: options.tlsMigration && OTHER_TLS_DIR }),
            TLS_CLIENT_AUTH: options.tlsClientAuth && "yes",
            AUTH: !options.auth && "off",
            PASSWORD_KEY: passwordKey !== PASSWORD_KEY && passwordKey,
            ADOPT: options.adopt && "yes",
            JOIN_EXISTING: options.joinExisting.length > 0 && options.joinExisting.join(" "),
            UNJOINABLE_VERSIONS: options.joinExisting.length > 0 && UNJOINABLE_VERSIONS,
        }),
    ];
}

/**
 * The variables that the modules in scripts/job/ require. Kubernetes sets the legacy labels that identify the pod's Job
 * alongside the `batch.kubernetes.io/` ones.
 */
export function jobEnvironment(): Variables {
    return [
        fromField("JOB_NAME", "metadata.labels['job-name']"),
        fromField("JOB_UID", "metadata.labels['controller-uid']"),
        ...variables(JOB_CONSTANTS),
    ];
}

/** Keeps a pod off the nodes that run a member. */
export function awayFromMembers(name: string, strictness: EtcdAffinity): k8s.types.input.core.v1.Affinity | undefined {
    const term = { labelSelector: { matchLabels: labelsOf(name) }, topologyKey: "kubernetes.io/hostname" };
    switch (strictness) {
        case "soft":
            return {
                podAntiAffinity: {
                    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
                },
            };
        case "hard":
            return { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
        case "none":
            return undefined;
    }
}
