/**
 * Reads a stack that the user created with their own Pulumi CLI and backend. Secrets stay encrypted, so no passphrase is needed,
 * unless one of the few values used here is itself a secret.
 */
import { COMPONENT_TYPE } from "../../components/etcd-cluster/names";
import type { ProviderSettings } from "../../components/etcd-cluster/update/api/provider-settings";
import { PIN_TYPE } from "../../stacks/records";
import { CHECKOUT } from "../support/paths";
import { collect } from "../support/run";
import { find } from "../toolchain/packages";
import { locationIn, type Location, type State } from "./cluster-of-stack";

export interface SelectedStack {
    name: string;
    outputs: Partial<Location>;
    /** Known as soon as a `pulumi up` has begun, unlike the outputs. */
    location?: Location;
    /** The Kubernetes provider's settings in the stack's configuration. */
    configured: ProviderSettings;
    /** The settings that the last `pulumi up` used. Read only as far as the configuration leaves them open. */
    recorded: ProviderSettings;
    /** The ID of the stack's Kubernetes cluster. Absent in format 1. */
    clusterId?: string;
    /** The IDs that the user has accepted instead, separated by commas, after the cluster's CA or address changed. */
    acceptedId?: string;
}

type Values = Record<string, unknown>;
type Config = Record<string, { value?: string; secret?: boolean }>;

/** The key that marks a secret in a Pulumi state. */
const SECRET = "4dabf18193072939515e22adb298388d";
/** Stands for a value that is still encrypted. */
const ENCRYPTED = Symbol("encrypted");

/** Reads the stack `name`, or the selected one. Returns a problem if there is no such stack, and throws if it is unreadable. */
export async function readSelectedStack(name?: string): Promise<SelectedStack | { problem: string }> {
    const program = find("pulumi");
    if (!program) {
        return { problem: "the Pulumi CLI is not on PATH" };
    }
    const options = ["--non-interactive", ...(name === undefined ? [] : ["--stack", name])];
    const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" };
    const pulumi = (...args: string[]) => collect([program, ...args, ...options], { cwd: CHECKOUT, env });
    const shown = await pulumi("stack", "--show-name");
    if (shown.status !== 0) {
        return { problem: errorIn(shown.stderr) };
    }
    const stack = shown.stdout.trim();

    /** Picks values from a command's JSON output. Asks for decryption only if one of them is encrypted. */
    async function read<T>(args: string[], pick: (json: T) => Values): Promise<Values> {
        const run = async (advice: string, ...more: string[]) => {
            const { status, stdout, stderr } = await pulumi(...args, ...more);
            if (status !== 0) {
                throw new Error(`cannot read stack ${stack}: ${advice}${errorIn(stderr)}`);
            }
            return pick(JSON.parse(stdout) as T);
        };
        const values = await run("");
        const secrets = Object.keys(values).filter((key) => values[key] === ENCRYPTED);
        const advice = `Pulumi must decrypt its ${secrets.join(" and ")}. If the stack has a passphrase, set PULUMI_CONFIG_PASSPHRASE. `;
        return secrets.length === 0 ? values : run(advice, "--show-secrets");
    }

    const { acceptedId, ...configured } = await read(["config", "--json", "--open"], fromConfig);
    const isNamed = Boolean(configured.context ?? configured.kubeconfig);
    const { statefulSet, namespace, location, clusterId, ...recorded } = await read<State>(
        ["stack", "export"],
        (state) => fromState(state, isNamed ? ["context"] : ["context", "kubeconfig", "cluster"]),
    );
    const outputs = { statefulSet, namespace };
    return { name: stack, outputs, location, configured, recorded, clusterId, acceptedId } as SelectedStack;
}

const errorIn = (stderr: string) => stderr.trim().replace(/^error: /m, "");

function fromConfig(config: Config): Values {
    const get = (key: string) => {
        const { value, secret } = config[key] ?? {};
        return secret && value === undefined ? ENCRYPTED : value || undefined;
    };
    return {
        context: get("kubernetes:context"),
        kubeconfig: get("kubernetes:kubeconfig"),
        cluster: get("kubernetes:cluster"),
        acceptedId: get("stack:kubernetesCluster"),
    };
}

function fromState({ deployment }: State, settings: string[]): Values {
    const resource = (type: string) => deployment?.resources?.find((each) => each.type === type);
    const pick = (values: Values = {}, keys: string[]) =>
        Object.fromEntries(keys.map((key) => [key, reveal(values[key])]));
    return {
        ...pick(resource("pulumi:pulumi:Stack")?.outputs, ["statefulSet", "namespace"]),
        ...pick(resource("pulumi:providers:kubernetes")?.inputs, settings),
        location: locationIn({ deployment }),
        clusterId: resource(COMPONENT_TYPE)?.inputs?.kubernetesCluster ?? resource(PIN_TYPE)?.inputs?.cluster,
    };
}

function reveal(value: unknown): unknown {
    if (typeof value !== "object" || value === null || !(SECRET in value)) {
        return value || undefined;
    }
    const { plaintext } = value as { plaintext?: string };
    return plaintext === undefined ? ENCRYPTED : JSON.parse(plaintext);
}
