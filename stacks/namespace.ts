/**
 * Detects a missing namespace. The provider would retry each object for a minute, in case the program is creating the namespace,
 * and a preview would report nothing. With this hook a preview warns, and `pulumi up` stops before it creates anything.
 */
import { setTimeout as sleep } from "timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { tryRequest, apiServerOf } from "./api-server";
import type { ProviderSettings } from "./kubeconfig";

/** How long to wait for a namespace that the same program creates without a dependency. */
const WAIT_SECONDS = 5;

const createCommand = (name: string) => `kubectl create namespace ${name}`;

/** The hook for `beforeCreate` of a component that has a `namespace` input. */
export function refuseMissingNamespace(settings: ProviderSettings, isMissing = isMissingOn): pulumi.ResourceHook {
    return new pulumi.ResourceHook(
        "kubernetes-namespace",
        async ({ newInputs }) => {
            const { namespace: name } = (newInputs ?? {}) as Record<string, unknown>;
            // A namespace whose name the preview does not know is being created by the program.
            if (typeof name !== "string" || !(await isMissing(settings, name))) {
                return;
            }
            if (pulumi.runtime.isDryRun()) {
                void pulumi.log.warn(
                    `namespace ${name} does not exist. Unless this program creates it, pulumi up will fail. To create it:\n  ${createCommand(name)}`,
                );
                return;
            }
            for (let passed = 0; passed < WAIT_SECONDS; passed++) {
                await sleep(1000);
                if (!(await isMissing(settings, name))) {
                    return;
                }
            }
            throw new Error(
                `refused, nothing was created: namespace ${name} does not exist. To create it:\n  ${createCommand(name)}`,
            );
        },
        { onDryRun: true },
    );
}

/** True only for a 404. Most users of a namespace may read it, and any other failure is no reason to stop. */
async function isMissingOn(settings: ProviderSettings, name: string): Promise<boolean> {
    const api = await apiServerOf(settings).catch(() => undefined);
    const request = api?.core.readNamespace({ name }).then(
        () => false,
        (error: { code?: number }) => error.code === 404,
    );
    return request !== undefined && ((await tryRequest(request)) ?? false);
}
