/**
 * Refuses unsafe changes to a running cluster, both at preview and in `up --skip-preview`. Otherwise the engine would replace the
 * StatefulSet and all its pods at once, or write a password to the Secret that etcd does not know. Only a resource hook sees both
 * old and new values before anything is changed.
 */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../args";
import { FORMAT_2_INPUTS } from "../compat/format-1";
import { inProgram } from "../util/in-program";
import { redacted, stringsIn } from "../util/redact";
import { awaitValue } from "../util/unresolved";
import type { EtcdOptions } from "../config/options";
import { awaitedArguments, resolved } from "../config/outputs";
import { EACH_SETTING } from "../features";
import type { Key } from "../config/setting";
import { FIRST_CA } from "../tls/settings";
import { caRefusals } from "../tls/ca-rotation-guard";
import { cleanupInstructions } from "./failed-first-update";
import { hookName } from "../util/hook-name";
import { rotationRefusals } from "../credentials/password-rotation";
import { moveRefusals, movesPassword, moveWarning } from "../credentials/guards";
import { storageRefusals, storageWarning } from "../storage/guards";
import { isCaRotation, tlsRefusals } from "../tls/migration-guard";
import { versionRefusals } from "../images/guards";
import { sizeRefusals, sizeWarning } from "../storage/volume-resize";

/** The immutable settings. */
const IMMUTABLE = EACH_SETTING.filter(([, { refusal }]) => refusal !== undefined);

/** Recorded only with TLS. */
const WITH_TLS: Key[] = ["tls", "tlsSecret", "tlsIssuer", "tlsMigration", "clusterDomain"];

/** Recorded for the other guards in this directory. */
const GUARDED: Key[] = ["storageClass", "storageSelector", "confirmStorageMigration", "rootPasswordSecret"];

/**
 * The component's recorded inputs, which the hook compares. They are stored in state, so their names and values must not change.
 *
 * The version, password, CA list and volume size may change within limits. FORMAT_2_INPUTS identifies the stack's format.
 * `problems` holds the validation errors of Output arguments, for `refuseProblems`; the component and its children wait for it,
 * and it is not recorded if there are none.
 */
type FrozenInputs = Partial<Record<Key | keyof typeof FORMAT_2_INPUTS | "problems", unknown>>;

export function frozenInputs(args: EtcdClusterArgs, options: EtcdOptions): FrozenInputs {
    const always = IMMUTABLE.filter(([key, { secret }]) => !secret && !WITH_TLS.includes(key));
    const { rootPassword, previousRootPassword } = args;
    return {
        problems: awaitedArguments(options)?.then(({ problems }) => problems),
        ...pick(options, [...always.map(([key]) => key), ...GUARDED]),
        rootPassword: rootPassword && pulumi.secret(rootPassword),
        previousRootPassword: previousRootPassword && pulumi.secret(previousRootPassword),
        version: options.version,
        allowDowngrade: resolved(options, ({ allowDowngrade }) => allowDowngrade || undefined),
        storageSize: options.storageSize,
        ...(options.authTokenType && { authTokenType: options.authTokenType }),
        ...FORMAT_2_INPUTS,
        ...tlsInputs(options),
    };
}

/** The inputs that TLS adds. Defaults are omitted (no TLS, the first CA), because older stacks never recorded them. */
export function tlsInputs(options: EtcdOptions): FrozenInputs {
    const { tls, tlsCaGenerations } = options;
    const first = tlsCaGenerations.join() === FIRST_CA.join();
    return tls === "off" ? {} : { ...pick(options, WITH_TLS), ...(!first && { tlsCaGenerations }) };
}

const pick = (options: EtcdOptions, keys: Key[]): FrozenInputs =>
    Object.fromEntries(keys.map((key) => [key, options[key as keyof EtcdOptions]]));

/** One message for each immutable input that changed. */
export function refusals(oldInputs: Record<string, unknown>, newInputs: Record<string, unknown>): string[] {
    const isTlsToggled = (oldInputs.tls === undefined) !== (newInputs.tls === undefined);
    return IMMUTABLE.flatMap(([key, { refusal, secret }]) => {
        const [before, after] = [canonicalJson(oldInputs[key]), canonicalJson(newInputs[key])];
        if (before === after || (isTlsToggled && WITH_TLS.includes(key))) {
            return [];
        }
        const values = secret ? "" : ` from ${before ?? "the default"} to ${after ?? "the default"}`;
        return [`  ${key} cannot be changed${values}: ${refusal}.`];
    });
}

/**
 * Whether this is a valid password rotation: `previousRootPassword` is etcd's current password, so the pods can log in and
 * replace it. `known` is the `rootPassword` output of the last `pulumi up`, which is missing if that update failed.
 */
export function isValidRotation(
    oldInputs: Record<string, unknown>,
    newInputs: Record<string, unknown>,
    known: unknown,
): boolean {
    const { previousRootPassword: previous } = newInputs;
    return previous !== undefined && previous === (known ?? oldInputs.rootPassword);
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

/**
 * Resolves Outputs, including secrets, for comparison only. A value that the preview does not know is taken from `fallback`; the
 * update compares it again. The strings in secrets are added to `secrets`.
 */
async function unwrap(
    inputs: Record<string, unknown>,
    fallback: Record<string, unknown>,
    secrets: string[] = [],
): Promise<Record<string, unknown>> {
    const entries = Object.entries(inputs).map(async ([key, value]): Promise<[string, unknown]> => {
        const { value: found, secret } = await awaitValue(value);
        const known = pulumi.Output.isInstance(found) ? fallback[key] : found;
        if (secret) {
            secrets.push(...stringsIn(known));
        }
        return [key, known];
    });
    return Object.fromEntries(await Promise.all(entries));
}

/**
 * The hook for the component's `beforeUpdate`. It passes the previous inputs to `found`, and throws one error that lists every
 * refused change and what to do instead.
 */
export function refuseFrozenChanges(
    name: string,
    found: (oldInputs: Record<string, unknown>) => void = () => {},
): pulumi.ResourceHook {
    return new pulumi.ResourceHook(
        hookName(`${name}-frozen`),
        inProgram(async ({ urn, oldInputs, newInputs, oldOutputs }) => {
            const secrets: string[] = [];
            const before = await unwrap(oldInputs ?? {}, {}, secrets);
            found(before);
            const after = await unwrap(newInputs ?? {}, before, secrets);
            const { version, rootPassword } = await unwrap(
                { version: oldOutputs?.version, rootPassword: oldOutputs?.rootPassword },
                {},
            );
            const keepsPassword = after.rootPassword !== undefined && after.rootPassword === rootPassword;
            const withRotation =
                isValidRotation(before, after, rootPassword) || keepsPassword || movesPassword(before, after)
                    ? { ...before, rootPassword: after.rootPassword }
                    : before;
            // The version output is recorded only after a successful rollout.
            const succeeded = version !== undefined;
            const sizes = {
                before: before.storageSize,
                succeeded,
                layout: before.claims,
                desired: after.storageSize,
            };
            const refused = [
                ...refusals(withRotation, after),
                ...versionRefusals({
                    running: version,
                    attempted: before.version,
                    desired: after.version,
                    allowDowngrade: after.allowDowngrade,
                    allowedDowngrade: before.allowDowngrade,
                    knownDowngrade: before.knownDowngrade,
                }),
                ...(isCaRotation(before, after)
                    ? caRefusals({ before: before.tlsCaGenerations, succeeded, desired: after.tlsCaGenerations })
                    : tlsRefusals(before, after, succeeded)),
                ...storageRefusals(before, after, succeeded),
                ...moveRefusals(before, after, succeeded),
                ...sizeRefusals(sizes),
            ];
            const cleanup = () => cleanupInstructions(String(before.name), String(before.namespace), urn);
            const rotation = rotationRefusals(before, after, succeeded);
            if (refused.length + rotation.length > 0) {
                // After a failed update, the cluster may never have bootstrapped, so offer the cleanup commands.
                const lines = [...rotation, ...refused, ...(!succeeded && refused.length > 0 ? [cleanup()] : [])];
                throw new Error(redacted(["refused, nothing was changed:", ...lines].join("\n"), secrets));
            }
            const isMigration = (before.confirmStorageMigration ?? after.confirmStorageMigration) !== undefined;
            [isMigration ? storageWarning(before, after) : sizeWarning(sizes, cleanup), moveWarning(before, after)]
                .filter((warning) => warning !== undefined)
                .forEach((warning) => void pulumi.log.warn(redacted(warning, secrets)));
        }),
        { onDryRun: true },
    );
}

/**
 * The hook for the component's `beforeCreate` and `beforeUpdate` that reports invalid Output arguments. An error in a hook makes
 * the engine stop the program, whereas a rejected promise would leave it waiting.
 */
export function refuseProblems(name: string): pulumi.ResourceHook {
    return new pulumi.ResourceHook(
        hookName(`${name}-problems`),
        async ({ newInputs }) => {
            const { problems } = await unwrap({ problems: newInputs?.problems }, {});
            if (problems !== undefined) {
                throw new Error(String(problems));
            }
        },
        { onDryRun: true },
    );
}
