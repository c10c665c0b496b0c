// Provider settings, under the official provider's names. They come from the program, the stack configuration or the
// environment, as strings (JSON for other types). Unsupported settings are rejected.
import { KubeConfig } from "@kubernetes/client-node";
import { settingText } from "../../../../components/etcd-cluster/util/kubeconfig";
import { readKubeconfig, targetOf } from "../../../../components/etcd-cluster/util/kubernetes-target";
import type { Failure } from "../shared/provider";
import { type Properties, reveal, Unknown } from "../shared/values";

export interface Settings {
    readonly kubeconfig?: string;
    readonly context?: string;
    readonly cluster?: string;
    readonly namespace?: string;
    readonly clusterIdentifier?: string;
    readonly configMapMutable: boolean;
    readonly secretMutable: boolean;
    readonly patchForce: boolean;
    readonly upsert: boolean;
    readonly deleteUnreachable: boolean;
    readonly skipUpdateUnreachable: boolean;
}

const FLAGS = {
    configMapMutable: ["enableConfigMapMutable", "PULUMI_K8S_ENABLE_CONFIGMAP_MUTABLE"],
    secretMutable: ["enableSecretMutable", "PULUMI_K8S_ENABLE_SECRET_MUTABLE"],
    patchForce: ["enablePatchForce", "PULUMI_K8S_ENABLE_PATCH_FORCE"],
    upsert: ["upsertExistingObjects", "PULUMI_K8S_UPSERT_EXISTING_OBJECTS"],
    deleteUnreachable: ["deleteUnreachable", "PULUMI_K8S_DELETE_UNREACHABLE"],
    skipUpdateUnreachable: ["skipUpdateUnreachable", "PULUMI_K8S_SKIP_UPDATE_UNREACHABLE"],
} as const;

const TEXTS = ["kubeconfig", "context", "cluster", "namespace", "clusterIdentifier"] as const;

/** Accepted without effect: this provider never prints these warnings, and always uses server-side apply. */
const HARMLESS = ["suppressDeprecationWarnings", "suppressHelmHookWarnings", "enableServerSideApply", "version"];

/** Keys that the engine adds to a provider's inputs. */
const ENGINE = ["pluginDownloadURL", "__internal"];

const KNOWN = new Set<string>([...TEXTS, ...Object.values(FLAGS).map(([name]) => name), ...HARMLESS, ...ENGINE]);

export function configFailures(config: Properties): Failure[] {
    const failures = Object.keys(config)
        .filter((name) => !KNOWN.has(name))
        .map((property) => ({ property, reason: "the stand-in Kubernetes plugin does not support this setting" }));
    if (String(config["enableServerSideApply"] ?? "true") !== "true") {
        const reason = "the stand-in Kubernetes plugin has server-side apply only";
        failures.push({ property: "enableServerSideApply", reason });
    }
    return failures;
}

export function parseSettings(config: Properties): Settings {
    const plain = reveal(config) as Properties;
    const text = (name: string): string | undefined => {
        const value = plain[name];
        return value instanceof Unknown ? undefined : settingText(value) || undefined;
    };
    const flags = Object.entries(FLAGS).map(([key, [name, variable]]) => {
        return [key, (text(name) ?? process.env[variable]) === "true"] as const;
    });
    const texts = TEXTS.map((name) => [name, text(name)] as const).filter(([, value]) => value !== undefined);
    return { ...Object.fromEntries(texts), ...Object.fromEntries(flags) } as unknown as Settings;
}

/** Loads the first of: the `kubeconfig` setting, $KUBECONFIG, ~/.kube/config, the pod's service account. */
export function loadKubeConfig(settings: Settings): KubeConfig {
    const config = new KubeConfig();
    const given = settings.kubeconfig ?? process.env["KUBECONFIG"];
    const merged = readKubeconfig(settings);
    if (merged) {
        config.loadFromString(JSON.stringify(merged));
    } else if (given) {
        throw new Error(
            /[\n{]/.test(given) ? "the kubeconfig is not valid YAML" : `${given}: no such file, or not valid YAML`,
        );
    } else if (process.env["KUBERNETES_SERVICE_HOST"]) {
        config.loadFromCluster();
    } else {
        throw new Error("no kubeconfig is set, and there is none in the home folder");
    }
    select(config, settings);
    refuseOutsideTrial(config);
    return config;
}

/** In the shell of `npm run shell`, a user can select a real cluster while this provider is on PATH. */
function refuseOutsideTrial(config: KubeConfig): void {
    const kubeconfig = process.env["PULUMI_ETCD_TRIAL_KUBECONFIG"];
    const server = config.getCurrentCluster()?.server;
    if (kubeconfig !== undefined && server !== targetOf({ kubeconfig })?.server) {
        throw new Error(
            `this stand-in provider works only on the trial's cluster, not on ${server}. Type \`exit\`, and use your own Pulumi CLI.`,
        );
    }
}

function select(config: KubeConfig, settings: Settings): void {
    if (settings.context) {
        if (!config.getContextObject(settings.context)) {
            throw new Error(`the kubeconfig has no context ${settings.context}`);
        }
        config.setCurrentContext(settings.context);
    }
    const context = config.getContextObject(config.getCurrentContext());
    if (!context) {
        throw new Error("the kubeconfig has no current context");
    }
    if (settings.cluster) {
        config.addContext({ ...context, name: "selected-cluster", cluster: settings.cluster });
        config.setCurrentContext("selected-cluster");
    }
}

/** Returns the selected cluster entry of the `kubeconfig` setting, without its name. Undefined if there is none. */
export function storedClusterOf(settings: Settings): object | undefined {
    try {
        const cluster = settings.kubeconfig === undefined ? null : loadKubeConfig(settings).getCurrentCluster();
        return cluster ? { ...cluster, name: undefined } : undefined;
    } catch {
        return undefined;
    }
}
