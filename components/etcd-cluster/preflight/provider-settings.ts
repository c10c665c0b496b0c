/** Finds out which Kubernetes cluster a provider talks to. */
import * as os from "os";

import * as pulumi from "@pulumi/pulumi";

/** The provider's settings that select a cluster. The environment supplies the rest. */
export interface ProviderSettings {
    context?: string;
    /** A path, or the contents of a kubeconfig. */
    kubeconfig?: string;
    cluster?: string;
}

const KEYS = ["context", "kubeconfig", "cluster", "renderYamlToDirectory"] as const;
type Values = Partial<Record<(typeof KEYS)[number], string>>;

const selecting = ({ context, kubeconfig, cluster }: Values): ProviderSettings => ({
    context: context || undefined,
    // The provider expands `~` too.
    kubeconfig: kubeconfig?.replace(/^~(?=\/)/, os.homedir()) || undefined,
    cluster: cluster || undefined,
});

const configured = (): Values =>
    Object.fromEntries(KEYS.map((key) => [key, pulumi.runtime.getConfig(`kubernetes:${key}`)]));

/** The settings of the default provider: the current stack's `kubernetes:` configuration. */
export const providerSettings = (): ProviderSettings => selecting(configured());

/** The settings of the provider that the component's children use. Undefined if they are unknown or select no cluster. */
export async function providerSettingsOf(component: pulumi.Resource): Promise<ProviderSettings | undefined> {
    const provider = component.getProvider("kubernetes:core/v1:Pod");
    const values = provider === undefined ? configured() : await inputsOf(provider);
    return values === undefined || values.renderYamlToDirectory ? undefined : selecting(values);
}

/** The SDK gives every resource an Output for each input, even if its class declares none. A mere reference has none. */
async function inputsOf(provider: pulumi.ProviderResource): Promise<Values | undefined> {
    const outputs = provider as unknown as Record<string, { promise(withUnknowns: true): Promise<unknown> }>;
    if (outputs.kubeconfig === undefined) {
        return undefined;
    }
    // A preview calls an unset input unknown too. Only the raw value tells them apart.
    const values = await Promise.all(KEYS.map((key) => outputs[key]?.promise(true)));
    return values.every((value) => value === undefined || typeof value === "string")
        ? Object.fromEntries(KEYS.map((key, index) => [key, values[index]]))
        : undefined;
}
