/**
 * Refuses unsafe changes to a running cluster, both at preview and in `up --skip-preview`. Otherwise the engine would replace the
 * StatefulSet and all its pods at once, or write a password to the Secret that etcd does not know. Only a resource hook sees both
 * old and new values before anything is changed.
 */
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "util";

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
import { shown, type Change, type Guard } from "./guard";
import { rotationRefusals } from "./password-rotation";
import { PASSWORD_GUARD } from "./password-source";
import { STORAGE_GUARD } from "./storage";
import { TLS_GUARD } from "./tls";
import { VERSION_GUARD } from "./version";

const GUARDS: Guard[] = [VERSION_GUARD, TLS_GUARD, STORAGE_GUARD, PASSWORD_GUARD];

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
        // Only the cluster knows whether `joinExisting` may be removed, so ../preflight/old-members.ts compares this input.
        { isJoining: isJoining(options) },
    ) as Recorded;
}

export function refusals(change: Change): string[] {
    const permitted = GUARDS.flatMap((guard) => guard.permits?.(change) ?? []);
    return IMMUTABLE.flatMap(([key, { refusal, secret }]) => {
        const before = change.before[key] ?? undefined;
        const after = change.after[key] ?? undefined;
        if (isDeepStrictEqual(before, after) || permitted.includes(key)) {
            return [];
        }
        const values = secret ? "" : ` from ${shown(before)} to ${shown(after)}`;
        return [`  ${key} cannot be changed${values}: ${refusal}.`];
    });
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
        const others = [...refusals(change), ...GUARDS.flatMap((guard) => guard.refusals(change))];
        // After a failed update the cluster may never have bootstrapped, so offer the cleanup commands. A rotation shows that it has.
        const lines = [...rotationRefusals(change), ...others, ...(!succeeded && others.length > 0 ? [cleanup] : [])];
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
