/** The policy pack's rules. `--policy-pack-config` can change the level of each rule or disable it. */
import type { ResourceValidationArgs, ResourceValidationPolicy, StackValidationPolicy } from "@pulumi/policy";
import * as pulumi from "@pulumi/pulumi";

import { isRestricted } from "../../components/etcd-cluster/for-stacks";
import {
    backsUp,
    containersOf,
    covers,
    hasVariable,
    isDisruptionBudget,
    isStatefulSet,
    workloadOf,
    type LoadBalancerService,
    type Properties,
} from "./pods";

const SECRET_NAME =
    /password|passwd|passphrase|(^|[-_])pass$|secret|token|credential|(api|private|access|jwt)[-_]?key/i;
/**
 * The cluster token only identifies the data: etcd sends it in plain text, and it grants no access. The others hold the
 * type and lifetime of login tokens, and where to find a Secret or one of its keys.
 */
const NO_SECRETS = [
    "INITIAL_CLUSTER_TOKEN",
    "ETCD_AUTH_TOKEN",
    "ETCD_AUTH_TOKEN_TTL",
    "PASSWORD_KEY",
    "SECRET_NAME",
    "SECRET_DIR",
];

const noPlainTextSecrets: ResourceValidationPolicy = {
    name: "no-plain-text-secrets",
    description: "Passwords and keys come from Secrets, never from plain environment variables or ConfigMaps.",
    validateResource: ({ type, props }, reportViolation) => {
        for (const { name, env = [] } of containersOf(workloadOf(type, props))) {
            for (const variable of env) {
                const named = SECRET_NAME.test(variable.name) && !NO_SECRETS.includes(variable.name);
                if (named && variable.value !== undefined) {
                    reportViolation(`container ${name}: ${variable.name} is plain text; mount a Secret instead`);
                }
            }
        }
        const data = type === "kubernetes:core/v1:ConfigMap" ? ((props as Properties).data ?? {}) : {};
        // A script is code, even if its name mentions a password.
        for (const key of Object.keys(data).filter((each) => SECRET_NAME.test(each) && !each.endsWith(".sh"))) {
            reportViolation(`${key} is in a ConfigMap, which is widely readable; use a Secret`);
        }
    },
};

/** A digest, or a tag other than latest. A registry port is not a tag. */
const PINNED = /@sha256:[0-9a-f]{64}$|:(?!latest$)[\w][\w.-]*$/;

const imagesPinned: ResourceValidationPolicy = {
    name: "images-pinned",
    description: "Every image has a digest or a tag other than latest, so that a restarted pod runs what was tested.",
    validateResource: ({ type, props }, reportViolation) => {
        for (const { name, image } of containersOf(workloadOf(type, props))) {
            if (image !== undefined && !PINNED.test(image)) {
                reportViolation(
                    `container ${name}: image ${image} is not pinned; use a digest or a tag other than latest`,
                );
            }
        }
    },
};

/** The rule's `production` setting decides. Without it, the stack name does: prod, production, prod-eu, eu-prod. */
function isProduction(production: boolean | undefined): boolean {
    return production ?? /(^|[-_.])prod(uction)?([-_.]|$)/i.test(pulumi.getStack());
}

const PRODUCTION = { properties: { production: { type: "boolean" as const } } };

/** The resource, if it is the StatefulSet of a production etcd cluster. */
function productionSetOf({ type, props, getConfig }: Pick<ResourceValidationArgs, "type" | "props" | "getConfig">) {
    const { production } = getConfig<{ production?: boolean }>();
    const set = isStatefulSet(type) ? workloadOf(type, props) : undefined;
    return set?.metadata?.labels?.app === "etcd" && isProduction(production) ? set : undefined;
}

const oddReplicas: ResourceValidationPolicy = {
    name: "odd-replicas-in-production",
    description:
        "A production etcd cluster has 3, 5, 7 or 9 members. Fewer tolerate no failure, and an even number adds no tolerance.",
    configSchema: PRODUCTION,
    validateResource: (args, reportViolation) => {
        const set = productionSetOf(args);
        const replicas = set?.spec?.replicas ?? 1;
        if (set && (replicas < 3 || replicas % 2 === 0)) {
            reportViolation(`replicas is ${replicas}; in production, use an odd number of at least 3`);
        }
    },
};

const disruptionBudget: StackValidationPolicy = {
    name: "disruption-budget-present",
    description: "Every StatefulSet has a PodDisruptionBudget, so that draining nodes leaves a quorum.",
    validateStack: ({ resources }, reportViolation) => {
        const budgets = resources.filter(({ type }) => isDisruptionBudget(type));
        for (const { type, props, urn } of resources.filter((each) => isStatefulSet(each.type))) {
            const set = workloadOf(type, props)!;
            if (!budgets.some((budget) => covers(budget.props, set))) {
                reportViolation(
                    `no PodDisruptionBudget in its namespace selects the pods of ${set.metadata?.name}`,
                    urn,
                );
            }
        }
    },
};

const authInProduction: ResourceValidationPolicy = {
    name: "auth-in-production",
    description: "A production etcd cluster requires clients to log in.",
    configSchema: PRODUCTION,
    validateResource: (args, reportViolation) => {
        const set = productionSetOf(args);
        if (set && hasVariable(set, "AUTH")) {
            reportViolation("auth is false; in production, unset it and give each application a login in clients");
        }
    },
};

const tlsInProduction: ResourceValidationPolicy = {
    name: "tls-in-production",
    description: "A production etcd cluster uses TLS for clients and peers.",
    configSchema: PRODUCTION,
    validateResource: (args, reportViolation) => {
        const set = productionSetOf(args);
        // The scripts derive etcd's TLS flags from this variable.
        if (set && !hasVariable(set, "TLS_DIR")) {
            reportViolation("tls is off; in production, use generated, secret or cert-manager");
        }
    },
};

const backupsInProduction: StackValidationPolicy = {
    name: "backups-in-production",
    description:
        "A production etcd cluster has scheduled backups, because one fault or mistake can destroy all volumes.",
    // The rule is only advisory, because backups may be taken by other means.
    enforcementLevel: "advisory",
    configSchema: PRODUCTION,
    validateStack: ({ resources, getConfig }, reportViolation) => {
        const schedules = resources.filter(({ type }) => type === "kubernetes:batch/v1:CronJob");
        for (const { type, props, urn } of resources) {
            const set = productionSetOf({ type, props, getConfig });
            if (set && !schedules.some((each) => backsUp(each.props, set))) {
                reportViolation(`no CronJob backs up ${set.metadata?.name}; set backup`, urn);
            }
        }
    },
};

const resourcesSet: ResourceValidationPolicy = {
    name: "resources-set",
    description:
        "Every container has CPU and memory requests and a memory limit, so that quotas admit it and nodes are shared fairly.",
    validateResource: ({ type, props }, reportViolation) => {
        const workload = workloadOf(type, props);
        for (const { name, resources: { requests = {}, limits = {} } = {} } of containersOf(workload)) {
            const missing = [
                ...["cpu", "memory"].filter((each) => requests[each] === undefined).map((each) => `${each} request`),
                ...(limits.memory === undefined ? ["memory limit"] : []),
            ];
            if (missing.length > 0) {
                reportViolation(
                    `container ${name} has no ${missing.join(", no ")}; set resources, helperResources, or the container's resources in pod`,
                );
            }
        }
    },
};

const loadBalancerRestricted: ResourceValidationPolicy = {
    name: "load-balancer-inside",
    description: "A load balancer is limited to source ranges, or has its cloud's annotation for an internal one.",
    validateResource: ({ type, props }, reportViolation) => {
        const { metadata, spec } = props as LoadBalancerService;
        if (type !== "kubernetes:core/v1:Service" || spec?.type !== "LoadBalancer") {
            return;
        }
        const balancer = {
            ranges: spec.loadBalancerSourceRanges ?? [],
            class: spec.loadBalancerClass,
            annotations: metadata?.annotations ?? {},
        };
        if (!isRestricted(balancer)) {
            reportViolation(
                "the load balancer accepts connections from the internet; set narrow loadBalancerSourceRanges, or make it internal",
            );
        }
    },
};

export const policies = [
    noPlainTextSecrets,
    imagesPinned,
    resourcesSet,
    oddReplicas,
    disruptionBudget,
    tlsInProduction,
    authInProduction,
    backupsInProduction,
    loadBalancerRestricted,
];
