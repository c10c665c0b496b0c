/** Member count, name, resources and placement. */
import { DEFAULT_NAMESPACE, MAX_NAME_LENGTH, MAX_REPLICAS } from "../../names";
import { derive } from "../../util/unresolved";
import { formatMi, memoryForTinyKeys } from "../formats/database-quota";
import { resourcesSetting, withDefaultResources, type Resources } from "../formats/resources";
import { EtcdAffinity } from "../types/pods";
import { isDnsLabel, isInteger, isServiceName, isText } from "../values/checks";
import { canonicalSize } from "../values/quantity";
import { choiceOf, REFUSED, RESTARTS, type Settings } from "../values/setting";
import { quotaOf } from "./storage";

const REPLICAS = 3;

/** Three members reach a quorum quickly at bootstrap, and the rest join afterwards. */
const INITIAL_CLUSTER_SIZE = 3;

/** The longest name that leaves room for the revision label. update/preflight/new-stack.ts holds a new stack to a lower limit. */
const NAME_LIMIT = 52;

/** The requests fit a laptop. The limit follows the quota, and is never below 1Gi. */
function defaultResources(quota: number): Resources {
    const needed = memoryForTinyKeys(quota);
    return {
        requests: { cpu: "100m", memory: "256Mi" },
        limits: { memory: canonicalSize(formatMi(Math.max(needed, 2 ** 30))) },
    };
}

export const MEMBERS = {
    replicas: {
        kind: "integer",
        plain: "decides how many Services memberServices creates",
        check: isInteger(1, MAX_REPLICAS),
        allowed: `an integer from 1 to ${MAX_REPLICAS}`,
        default: REPLICAS,
        description: `Number of members, 1 to ${MAX_REPLICAS}`,
        details: "An even number tolerates no more failures than the odd number below it. New members join as learners",
        examples: [1, 5],
        change: "adds or removes one member at a time, without restarts",
    },
    initialClusterSize: {
        kind: "integer",
        check: isInteger(1, MAX_REPLICAS),
        allowed: `an integer from 1 to ${MAX_REPLICAS}`,
        defaultText: `the smaller of ${INITIAL_CLUSTER_SIZE} and \`replicas\``,
        // The key stays in the configuration after bootstrap, so it must not block a scale-down.
        option: ({ initialClusterSize = INITIAL_CLUSTER_SIZE, replicas = REPLICAS }) =>
            derive(initialClusterSize, (size) => Math.min(size, replicas)),
        description: "Number of members that bootstrap the cluster together. The rest join later",
        examples: [1, 2],
        change: "has no effect after bootstrap",
    },
    name: {
        kind: "text",
        plain: "names every object",
        check: isServiceName(NAME_LIMIT),
        allowed: `a DNS label of at most ${MAX_NAME_LENGTH} characters of a-z 0-9 -, starting with a letter and not ending with -`,
        default: "infra-etcd-cluster",
        description: `Name of the StatefulSet and prefix of all other objects; a DNS label of at most ${MAX_NAME_LENGTH} characters`,
        details: `An existing cluster may keep a name of up to ${NAME_LIMIT}`,
        examples: ["orders", "sessions"],
        change: REFUSED,
        refusal:
            "it is the name of the StatefulSet and its PVCs. Keep the name, or create a new stack and move the data",
    },
    namespace: {
        kind: "text",
        check: isDnsLabel,
        allowed: "a DNS label of at most 63 characters of a-z 0-9 -, not starting or ending with -",
        default: DEFAULT_NAMESPACE,
        description: "Namespace of the cluster. It must exist",
        details: "The same program may create it: pass `namespace.metadata.name`",
        examples: ["etcd", "platform"],
        change: REFUSED,
        refusal: "PVCs cannot move between namespaces. Keep the namespace, or create a new stack and move the data",
    },
    resources: {
        ...resourcesSetting("resources"),
        defaultText:
            "requests of 100m CPU and 256Mi memory; a memory limit of 5 times the quota plus 256Mi, at least 1Gi",
        option: (args) =>
            derive({ quota: quotaOf(args), given: args.resources }, ({ quota, given }) =>
                withDefaultResources(defaultResources(quota), given),
            ),
        description:
            "Requests and limits of the etcd container ([sizing](docs/production.md#sizing)). For a busy cluster, start with 4 CPUs and 4Gi. Omitted values keep their defaults",
        details: "The defaults fit a laptop, and are adjusted so that no request exceeds its limit",
        change: RESTARTS,
    },
    affinity: {
        ...choiceOf(EtcdAffinity),
        type: "EtcdAffinity",
        default: EtcdAffinity.Soft,
        description: "Spread members across nodes: `soft` (preferred), `hard` (one member per node) or `none`",
        details: "With `hard`, the preview says how many nodes are needed, but does not check that they exist",
        change: RESTARTS,
    },
    restartTrigger: {
        kind: "text",
        check: isText(/^[ -~]+$/, 100),
        allowed: "any value, such as a date: up to 100 printable ASCII characters",
        description: "Any value, such as a date, to restart the members",
        details:
            "It replaces `kubectl rollout restart`, which has no effect on this StatefulSet. Unsetting it is a change too",
        examples: ["2027-01-01", "again"],
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
