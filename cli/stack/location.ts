/** Finds where a stack's etcd cluster is: from the state, or from the program before the first update. */
import * as fs from "fs";
import * as path from "path";

import type { ProviderSettings } from "../../components/etcd-cluster/for-cli";
import { Project } from "../../stacks/project";
import { DESCRIPTION_FILE, type ConfigLayout, type Description } from "../../stacks/records";
import type { Selection } from "../cluster/cluster";
import { createPrivateFile } from "../support/private-file";
import { NoCluster, Refusal, UsageError } from "../terminal/errors";
import { log, quoted } from "../terminal/output";
import { Stack } from "./stack";
import { isDefaultProvider, type Place, type Resource, type State } from "./state";

export interface Location extends Place {
    stack: Stack;
    provider: ProviderSettings;
    /** The settings of the last update, if `provider` is from the config. `pulumi refresh` and `destroy` use these. */
    recordedProvider?: ProviderSettings;
    hasDefaultProvider: boolean;
    /** Whether `etcdStack` has created the cluster, so that config keys change it. */
    isConfigured: boolean;
    /** The options that limit a printed Pulumi command to this cluster. */
    targets?: string;
    /** The values that the program passes to `etcdStack` as arguments. Only a preview shows them. */
    args?: Description["args"];
}

const NEEDS_PASSPHRASE = "If the stack has a passphrase, set PULUMI_CONFIG_PASSPHRASE.";

/** `--name` and `-n` choose among several clusters in the state. */
export async function locateInState(stack: Stack, state: State, { name, namespace }: Selection): Promise<Location> {
    const all = state.components.filter((each) => state.placeOf(each));
    if (all.length === 0) {
        throw new NoCluster(
            state.needsSecrets
                ? `the cluster's namespace is a secret that Pulumi cannot decrypt. ${NEEDS_PASSPHRASE}`
                : "the stack has no etcd cluster. Create it with pulumi up, or choose another stack with --stack. For a cluster of another program, rotate and migrate take --print.",
        );
    }
    const matching = all.filter(
        ({ inputs }) =>
            (name ?? inputs!.name) === inputs!.name && (namespace ?? inputs!.namespace) === inputs!.namespace,
    );
    if (matching.length === 1) {
        return locateComponent(stack, state, matching[0]!);
    }
    const choices = all.map(({ inputs }) => `\n  -n ${inputs!.namespace} --name ${inputs!.name}`);
    if (matching.length === 0) {
        throw new NoCluster(
            `the stack has no such etcd cluster. Choose another stack with --stack, or one of:${choices.join("")}`,
        );
    }
    throw new UsageError(
        new Set(choices).size === choices.length
            ? `the stack has several etcd clusters. Add one of:${choices.join("")}`
            : "the stack has several etcd clusters with the same name and namespace. Use --kubeconfig or --context instead of --stack.",
    );
}

async function locateComponent(
    stack: Stack,
    state: State,
    component: Resource,
    layout: ConfigLayout | undefined = component === state.configured ? state.pin : undefined,
): Promise<Location> {
    const recorded = state.providerOf(component);
    const hasDefaultProvider = recorded === undefined || isDefaultProvider(recorded);
    const { kubeconfig, context, cluster } = recorded?.inputs ?? {};
    const isEncrypted = [kubeconfig, context, cluster].includes(null);
    if (isEncrypted) {
        log(
            `note: Pulumi cannot decrypt the provider's settings, so this tries your own kubeconfig. ${NEEDS_PASSPHRASE}`,
        );
    }
    const inState = {
        kubeconfig: kubeconfig || undefined,
        context: context || undefined,
        cluster: cluster || undefined,
    };
    const configured = hasDefaultProvider && stack.project ? await readProviderConfig(stack) : undefined;
    return {
        ...state.placeOf(component)!,
        stack: stack.withLayout(layout ?? {}),
        provider: configured ?? inState,
        recordedProvider: configured && recorded && !isEncrypted ? inState : undefined,
        hasDefaultProvider,
        isConfigured: layout !== undefined,
        targets: state.printedTargets(component),
    };
}

/** The provider's settings in the config, which may be newer than the state. Undefined in a clone that lacks the stack's file. */
async function readProviderConfig(stack: Stack): Promise<ProviderSettings | undefined> {
    const keys = ["kubernetes:kubeconfig", "kubernetes:context", "kubernetes:cluster"];
    const visible = await stack.readConfig();
    const hasSecret = keys.some((key) => key in visible && visible[key] === undefined);
    const config = hasSecret ? await stack.readConfig("--show-secrets").catch(() => visible) : visible;
    const [kubeconfig, context, cluster] = keys.map((key) => config[key]);
    return (kubeconfig ?? context) ? { kubeconfig, context, cluster } : undefined;
}

/** The cluster of `etcdStack`, which need not exist yet. Undefined if the program does not call that function. */
export async function locateConfigured(stack: Stack, state: State): Promise<Location | undefined> {
    const isRecorded = state.placeOf() && state.providerOf(state.configured!);
    if (isRecorded && state.pin) {
        return locateComponent(stack, state, state.configured!);
    }
    const file = createPrivateFile("");
    const { status, stdout, stderr } = await stack.preview([], { [DESCRIPTION_FILE]: file });
    const text = fs.readFileSync(file, "utf8");
    if (text === "") {
        return status === 0 ? undefined : tolerate(new Refusal(`${stdout}${stderr}\nThe program's preview fails.`));
    }
    const { name, namespace, provider, hasDefaultProvider, args, ...layout } = JSON.parse(text) as Description;
    // Up to format 7, a pulumi destroy that stopped at a protected resource deleted the pin.
    if (isRecorded) {
        return locateComponent(stack, state, state.configured!, layout);
    }
    if (name === undefined || namespace === undefined || provider === undefined) {
        throw new Refusal(
            "the preview does not know the namespace or the provider's settings yet. First create the resources that they come from, with the call of etcdStack commented out.",
            `pulumi up --stack ${quoted(stack.name!)}`,
        );
    }
    return {
        name,
        namespace: namespace.trim(),
        stack: stack.withLayout(layout),
        provider,
        hasDefaultProvider,
        isConfigured: true,
        args,
    };
}

/** The stack that `rotate` and `migrate` work on. Undefined outside a project, where they only print their steps. */
export async function openStack(name?: string): Promise<{ stack: Stack; state: State } | undefined> {
    const open = async () => {
        const stack = await Stack.select(name);
        return { stack, state: await stack.readState() };
    };
    return Project.find() && (name === undefined ? open().catch(tolerate) : open());
}

/** Guesses whether the program calls `etcdStack`, for when Pulumi fails. It misses a call in another file than index.ts. */
export function seemsConfigured(directory?: string): boolean {
    const program = path.join(Project.find(directory)?.directory ?? ".", "index.ts");
    return fs.existsSync(program) && fs.readFileSync(program, "utf8").includes("etcdStack");
}

/** Ignores a Pulumi error unless the program seems to call `etcdStack`. Other programs only get printed steps, which need no Pulumi. */
function tolerate(error: Error): undefined {
    if (seemsConfigured()) {
        throw error;
    }
    log(`note: this continues without the project's stack: ${error instanceof Refusal ? error.why : error.message}`);
    return undefined;
}
