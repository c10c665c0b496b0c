/**
 * Refuses unsafe changes to a running cluster, both at preview and in `up --skip-preview`. Otherwise the engine would replace the
 * StatefulSet and all its pods at once, or write a password to the Secret that etcd does not know. Only a resource hook sees both
 * old and new values before anything is changed.
 */
import * as pulumi from "@pulumi/pulumi";

import type { Context, Recorded } from "../../resources/shared/context";
import { FORMAT_2_INPUTS } from "../../resources/shared/format-1";
import { isJoining } from "../../resources/shared/join-protection";
import { inputsOf, type OptionKey, type Options } from "../../settings/options";
import { EACH_SETTING } from "../../settings/topics";
import type { EtcdClusterArgs } from "../../settings/types";
import { unwrap } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { redacted } from "../../util/redact";
import { isUnresolved } from "../../util/unresolved";
import { kubectlFor } from "../api/commands";
import { providerSettingsOf, type ProviderSettings } from "../api/provider-settings";
import type { Extension } from "../engine/extension";
import { FORMAT_INPUT } from "../engine/history";
import { cleanupInstructions } from "./failed-first-update";
import type { Change, Guard } from "./guard";
import { ROTATION_GUARD } from "./password-rotation";
import { PASSWORD_GUARD } from "./password-source";
import { STORAGE_GUARD } from "./storage";
import { TLS_GUARD } from "./tls";
import { VERSION_GUARD } from "./version";

/** Only the cluster knows whether `joinExisting` may be removed, so ../preflight/old-members.ts compares this input. */
const JOIN_GUARD: Guard = {
    record: (options) => ({ isJoining: isJoining(options) }),
    refusals: () => [],
};

const GUARDS: Guard[] = [ROTATION_GUARD, VERSION_GUARD, TLS_GUARD, STORAGE_GUARD, PASSWORD_GUARD, JOIN_GUARD];

const IMMUTABLE = EACH_SETTING.filter(([, { refusal }]) => refusal !== undefined);

/**
 * The component's inputs, which the hooks compare. FORMAT_2_INPUTS identifies the stack's format. `problems` holds the validation
 * errors of Output arguments, for `refuseProblems`; the component and its children wait for it, and it is not recorded if there are none.
 */
export function frozenInputs(
    args: EtcdClusterArgs,
    options: Options,
    problems?: Promise<string | undefined>,
): Recorded {
    const immutable = inputsOf(
        options,
        IMMUTABLE.filter(([, { secret }]) => !secret).map(([key]) => key as OptionKey),
    );
    return Object.assign(
        { problems, ...immutable, ...FORMAT_2_INPUTS, ...FORMAT_INPUT },
        ...GUARDS.map((guard) => guard.record?.(options, args)),
    ) as Recorded;
}

export function refusals(change: Change): string[] {
    const permitted = GUARDS.flatMap((guard) => guard.permits?.(change) ?? []);
    return IMMUTABLE.flatMap(([key, { refusal, secret }]) => {
        const before = canonicalJson(change.before[key]);
        const after = canonicalJson(change.after[key]);
        if (before === after || permitted.includes(key)) {
            return [];
        }
        const values = secret ? "" : ` from ${before ?? "the default"} to ${after ?? "the default"}`;
        return [`  ${key} cannot be changed${values}: ${refusal}.`];
    });
}

/** JSON with sorted top-level keys, for comparison. */
function canonicalJson(value: unknown): string | undefined {
    if (value === undefined || value === null) {
        return undefined;
    }
    const isMap = typeof value === "object" && !Array.isArray(value);
    return JSON.stringify(
        isMap ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value,
    );
}

/** The hook for the component's `beforeUpdate`. It throws one error that lists every refused change and what to do instead. */
export function refuseFrozenChanges(
    name: string,
    readProvider: () => Promise<ProviderSettings | undefined>,
): pulumi.ResourceHook {
    return resourceHook(`${name}-frozen`, async ({ urn, oldInputs, newInputs, oldOutputs }) => {
        const secrets: string[] = [];
        const before = await unwrap(oldInputs ?? {}, {}, secrets);
        const after = await unwrap(newInputs ?? {}, before, secrets);
        const outputs = await unwrap({ version: oldOutputs?.version, rootPassword: oldOutputs?.rootPassword });
        // The version output is recorded only after a successful rollout.
        const succeeded = outputs.version !== undefined;
        const kubectl = kubectlFor(await readProvider(), String(before.namespace));
        const cleanup = cleanupInstructions(String(before.name), kubectl, urn);
        const change = { before, after, outputs, succeeded, kubectl, cleanup };
        const refusedBy = (running: boolean) =>
            GUARDS.filter((guard) => !!guard.concernsRunningCluster === running).flatMap((guard) =>
                guard.refusals(change),
            );
        const others = [...refusals(change), ...refusedBy(false)];
        // After a failed update, the cluster may never have bootstrapped, so offer the cleanup commands.
        const lines = [...refusedBy(true), ...others, ...(!succeeded && others.length > 0 ? [cleanup] : [])];
        if (lines.length > 0) {
            throw new Error(redacted(["refused, nothing was changed:", ...lines].join("\n"), secrets));
        }
        GUARDS.flatMap((guard) => guard.warnings?.(change) ?? [])
            .filter((text) => text !== undefined)
            .forEach((text) => void pulumi.log.warn(redacted(text, secrets)));
    });
}

/**
 * The hook for the component's `beforeCreate` and `beforeUpdate` that reports invalid Output arguments. An error in a hook makes
 * the engine stop the program, whereas a rejected promise would leave it waiting.
 */
export function refuseProblems(name: string): pulumi.ResourceHook {
    return resourceHook(`${name}-problems`, async ({ newInputs }) => {
        const { problems } = await unwrap({ problems: newInputs?.problems });
        if (problems !== undefined) {
            throw new Error(String(problems));
        }
    });
}

export function changeGuards(name: string, args: EtcdClusterArgs, context: () => Context): Extension {
    const frozen = refuseFrozenChanges(name, () => providerSettingsOf(context().parent));
    const validation = isUnresolved(args) ? [refuseProblems(name)] : [];
    return { hooks: { beforeCreate: validation, beforeUpdate: [...validation, frozen] } };
}
