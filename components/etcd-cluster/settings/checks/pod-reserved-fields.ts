/** The pod and container fields that `pod` must not override, each with the reason. */

const NAMES = "members are identified by the host names that the StatefulSet assigns";
const ACCOUNTS = "the scripts need the permissions of their own ServiceAccounts";
const PROCESSES = "the member script must be PID 1, because it supervises the container's processes";

export const RESERVED_POD_FIELDS: Record<string, string> = {
    restartPolicy: "members must always restart, and a Job's pod must run only once",
    serviceAccountName: ACCOUNTS,
    serviceAccount: ACCOUNTS,
    hostname: NAMES,
    hostnameOverride: NAMES,
    subdomain: NAMES,
    setHostnameAsFQDN: NAMES,
    hostNetwork: "each member needs ports 2379 to 2381 on its own address",
    hostPID: PROCESSES,
    shareProcessNamespace: PROCESSES,
    nodeName: "all pods would bypass the scheduler and run on one node, so use nodeSelector instead",
    dnsPolicy: "members find each other through cluster DNS, which you can extend with dnsConfig",
    enableServiceLinks: "Service variables can start with ETCD_, and etcd would read them as flags",
    activeDeadlineSeconds: "members run indefinitely, and Jobs have their own deadline",
    ephemeralContainers: "Kubernetes accepts ephemeral containers only on running pods",
};

const RESOURCES = "resources and helperResources set it";
const PROBE = "the rollout relies on the scripts' probes";

/** Fields of the program's containers. A field that is neither here nor in ALLOWED_CONTAINER_FIELDS is refused too. */
export const RESERVED_CONTAINER_FIELDS: Record<string, string> = {
    image: "image, toolboxImage and kubectlImage set it",
    imagePullPolicy: "imagePullPolicy sets it",
    resources: RESOURCES,
    command: "the container must run the scripts",
    args: "the container must run the scripts",
    lifecycle: "a member needs its preStop hook to leave the cluster safely",
    livenessProbe: PROBE,
    readinessProbe: PROBE,
    startupProbe: PROBE,
    ports: "Services and NetworkPolicies refer to the container's ports",
    envFrom: "it could override the environment variables that configure etcd and the scripts",
};
export const ALLOWED_CONTAINER_FIELDS = ["name", "securityContext", "env", "volumeMounts", "resizePolicy"];

/**
 * Variables for the Go runtime, tracing and the time zone. Any other name might be read by a script, etcd, etcdctl or kubectl.
 */
export const ALLOWED_VARIABLE = /^(GO[A-Z]+|OTEL_[A-Z_]+|TZ)$/;
