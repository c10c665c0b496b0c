/** Finds the etcd clusters in a stack's state, and separates their resources from the program's others. */
import { COMPONENT_TYPE, namesOf, OWN_URNS, settingText } from "../../components/etcd-cluster/for-cli";
import { PIN_TYPE, RESOURCE_NAME, type ConfigLayout } from "../../stacks/records";
import { quoted } from "../terminal/output";

/** A resource in an exported state. A value that is still encrypted is null. */
export interface Resource {
    urn: string;
    type: string;
    id?: string;
    parent?: string;
    provider?: string;
    protect?: boolean;
    dependencies?: string[];
    deletedWith?: string;
    inputs?: Record<string, string | null | undefined>;
    outputs?: { metadata?: { name?: string; uid?: string }; endpoint?: string; endpoints?: string[] };
}

interface PinInputs {
    configLayout?: ConfigLayout;
    kubernetesCluster?: string;
}

export interface Place {
    name: string;
    namespace: string;
    /** The UID of the cluster-state ConfigMap. */
    uid?: string;
}

/** The key that marks a secret in a Pulumi state, and its value. */
const SIGNATURE = "4dabf18193072939515e22adb298388d";
const SECRET = "1b47061264138c4ac30d75fd1eb44270";

function revealSecret(_: string, value: unknown): unknown {
    const { [SIGNATURE]: signature, plaintext = "null" } = (value ?? {}) as Record<string, string | undefined>;
    return signature === SECRET ? JSON.parse(plaintext, revealSecret) : value;
}

/** A provider's kubeconfig may be an object. It becomes text, or null if any part of it is still encrypted. */
function revealSecrets(recorded: Resource): Resource {
    const resource = JSON.parse(JSON.stringify(recorded), revealSecret) as Resource;
    if (resource.type === "pulumi:providers:kubernetes" && resource.inputs?.kubeconfig) {
        const isEncrypted = JSON.stringify(recorded.inputs!.kubeconfig).includes('"ciphertext":');
        resource.inputs.kubeconfig = isEncrypted ? null : settingText(resource.inputs.kubeconfig);
    }
    return resource;
}

export const nameOf = ({ urn }: Resource): string => urn.split("::").slice(3).join("::");

/** What follows the component's name in the names of its random, tls and Stash children, which have no labels. */
const ROLES: Record<string, RegExp> = {
    random: /^-(cluster-token|root-password|recovery|jwt-key(-\d+)?|client-.+-\d+)$/,
    tls: /^-(tls|ca(-\d+)?|client-.+-\d+)$/,
    pulumi: /^-(access|complete|default-images|(knows-)?first-state|restore-state|rolled-out|single-member|storage-(migration|size)|tls-lifetime|token-type|ca(-\d+)?-first-expiry)$/,
};

/** A Kubernetes object's labels. They are null while encrypted, as with a secret in `commonLabels`. */
function recordedLabels({ inputs }: Resource): Record<string, string> | null {
    const { metadata = {} } = (inputs ?? {}) as { metadata?: { labels?: Record<string, string> | null } | null };
    const { labels = {} } = metadata ?? { labels: null };
    return labels;
}

/** Whether the component has registered this resource. A program may give it other children, of any type and name. */
function isOwnChild(component: Resource, child: Resource): boolean {
    const name = nameOf(component);
    if (child.parent !== component.urn || !`${nameOf(child)}-`.startsWith(`${name}-`)) {
        return false;
    }
    if (!child.type.startsWith("kubernetes:")) {
        return ROLES[child.type.split(":")[0]!]?.test(nameOf(child).slice(name.length)) ?? false;
    }
    // The cluster-state ConfigMap keeps the labels of the version that created it. Pulumi destroys nothing that it cannot decrypt.
    const labels = recordedLabels(child);
    if (nameOf(child) === namesOf(name).clusterState || labels === null) {
        return true;
    }
    // A program may copy the members' selector to its own objects, so that alone is not enough.
    return labels["k8s-app"] === component.inputs?.name && "app.kubernetes.io/component" in labels;
}

export const isDefaultProvider = (resource: Resource): boolean =>
    resource.type.startsWith("pulumi:providers:") && /^default(_|$)/.test(nameOf(resource));

export const targetArguments = (resources: Resource[]): string[] => resources.flatMap(({ urn }) => ["--target", urn]);

export class State {
    private readonly resources: Resource[];

    /** `exported` is the output of `pulumi stack export`. */
    constructor(exported: string) {
        const { deployment } = JSON.parse(exported) as { deployment?: { resources?: Resource[] } };
        this.resources = deployment?.resources?.map(revealSecrets) ?? [];
    }

    get components(): Resource[] {
        return this.resources.filter(({ type }) => type === COMPONENT_TYPE);
    }

    /** In a program that calls `etcdStack`, the component that the config controls. */
    get configured(): Resource | undefined {
        const named = this.components.filter((each) => nameOf(each) === RESOURCE_NAME);
        return named.length === 1 ? named[0] : undefined;
    }

    /** What `etcdStack` has recorded, with the Kubernetes cluster's ID. Undefined in other programs. */
    get pin(): (ConfigLayout & { cluster?: string }) | undefined {
        const { configLayout, kubernetesCluster } = (this.configured?.inputs ?? {}) as PinInputs;
        if (configLayout) {
            return { ...configLayout, cluster: kubernetesCluster };
        }
        const pin = this.resources.find(({ type }) => type === PIN_TYPE);
        return pin && { ...pin.inputs };
    }

    get needsSecrets(): boolean {
        return this.components.some((component) => {
            const { kubeconfig, context, cluster } = this.providerOf(component)?.inputs ?? {};
            const labels = this.own(component).map(recordedLabels);
            return [component.inputs?.namespace, kubeconfig, context, cluster, ...labels].includes(null);
        });
    }

    placeOf(component = this.configured): Place | undefined {
        const { name, namespace } = component?.inputs ?? {};
        if (!name || !namespace) {
            return undefined;
        }
        const clusterState = this.own(component).find(
            ({ outputs }) => outputs?.metadata?.name === namesOf(name).clusterState,
        );
        return { name, namespace, uid: clusterState?.outputs?.metadata?.uid };
    }

    /** The provider of the component's Kubernetes objects. Undefined until it has one. */
    providerOf(component: Resource): Resource | undefined {
        const reference = this.own(component).find(({ type }) => type.startsWith("kubernetes:"))?.provider;
        return this.resources.find(({ urn, id }) => `${urn}::${id}` === reference);
    }

    /** The component, the children that it has registered, and the separate pin of an earlier format. */
    own(component = this.configured): Resource[] {
        const hasPin = component === this.configured;
        return this.resources.filter(
            (each) =>
                each === component || (component && isOwnChild(component, each)) || (hasPin && each.type === PIN_TYPE),
        );
    }

    /** The resources that the program declares beside the configured component. */
    get others(): Resource[] {
        const own = this.own();
        return this.resources.filter(
            (each) => !own.includes(each) && each.type !== "pulumi:pulumi:Stack" && !isDefaultProvider(each),
        );
    }

    /** The other resources that use the configured component, also indirectly. A state lists a resource after its dependencies. */
    get dependents(): Resource[] {
        const used = new Set<string | undefined>(this.own().map(({ urn }) => urn));
        for (const { urn, parent, deletedWith, dependencies = [] } of this.others) {
            if ([parent, deletedWith, ...dependencies].some((each) => used.has(each))) {
                used.add(urn);
            }
        }
        return this.others.filter(({ urn }) => used.has(urn));
    }

    /**
     * The options that limit a printed command to this component. It prefers patterns, which are short and also match a child that
     * must be created again, unless they match another resource.
     */
    printedTargets(component = this.configured!): string {
        const own = this.own(component);
        const name = nameOf(component);
        const children = `${component.urn.slice(0, -`::${name}`.length)}$**::${name}`;
        const roots = own.filter(({ parent }) => parent !== component.urn).map(({ urn }) => urn);
        const isExact = (patterns: string[]): boolean =>
            this.resources.every(
                (each) => own.includes(each) || !patterns.some((pattern) => matches(pattern, each.urn)),
            );
        const targets = [[OWN_URNS], [...roots, children, `${children}-*`]].find(isExact) ?? own.map(({ urn }) => urn);
        return targets.map((target) => `--target ${quoted(target)}`).join(" ");
    }
}

/** In Pulumi's patterns, two stars match anything, and one matches anything but a colon. */
function matches(pattern: string, urn: string): boolean {
    const escaped = pattern.replace(/[^\w*]/g, "\\$&");
    return new RegExp(`^${escaped.replace(/\*\*?/g, (stars) => (stars === "*" ? "[^:]*" : ".*"))}$`).test(urn);
}
