/** Finds out which Kubernetes cluster a provider talks to. */
import * as pulumi from "@pulumi/pulumi";

import { expandHome, settingText, type ProviderSettings } from "../../util/kubeconfig";
import { rawInput } from "../../util/sdk-internals";

export type { ProviderSettings };

const KEYS = ["context", "kubeconfig", "cluster", "namespace", "renderYamlToDirectory"] as const;
type Values = Partial<Record<(typeof KEYS)[number], string>>;

const selecting = ({ context, kubeconfig, cluster }: Values): ProviderSettings => ({
    context: context || undefined,
    kubeconfig: kubeconfig ? expandHome(kubeconfig) : undefined,
    cluster: cluster || undefined,
});

const configured = (): Values =>
    Object.fromEntries(KEYS.map((key) => [key, pulumi.runtime.getConfig(`kubernetes:${key}`)]));

/** Undefined if the component's children use the default provider. */
export const explicitProviderOf = (component: pulumi.Resource): pulumi.ProviderResource | undefined =>
    component.getProvider("kubernetes:core/v1:Pod");

/** The settings of the provider that the component's children use. Undefined if they are unknown. */
export async function providerValuesOf(component: pulumi.Resource): Promise<Values | undefined> {
    const provider = explicitProviderOf(component);
    return provider === undefined ? configured() : inputsOf(provider);
}

/** The provider's settings that select a cluster. Undefined if they are unknown or select none. */
export async function providerSettingsOf(component: pulumi.Resource): Promise<ProviderSettings | undefined> {
    const values = await providerValuesOf(component);
    return values === undefined || values.renderYamlToDirectory ? undefined : selecting(values);
}

/** Rendered manifests get no rollout, because Pulumi learns no generation from them and waits for no Job. */
export async function warnIfRendering(component: pulumi.Resource): Promise<void> {
    if ((await providerValuesOf(component))?.renderYamlToDirectory) {
        await pulumi.log.warn(
            "renderYamlToDirectory is not supported: applying the rendered files restarts no member after a change, and skips the backup before it and the guard against an empty cluster. Let Pulumi apply the objects.",
            component,
        );
    }
}

/** A mere reference to a provider has no inputs. */
async function inputsOf(provider: pulumi.ProviderResource): Promise<Values | undefined> {
    const values = await Promise.all(KEYS.map((key) => rawInput(provider, key)));
    return "kubeconfig" in provider && !pulumi.containsUnknowns(values)
        ? Object.fromEntries(KEYS.map((key, index) => [key, settingText(values[index])]))
        : undefined;
}
