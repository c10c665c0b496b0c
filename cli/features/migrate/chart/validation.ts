/** Validates the settings that the stack will have, with the component's own checks. */
import {
    formatProblem,
    KEYS,
    problemsOf,
    resolve,
    type EtcdOptions,
    type PlainArgs,
} from "../../../../components/etcd-cluster/for-cli";
import { argsOfConfig } from "../../../../stacks/config";
import type { OwnSettings } from "./own-settings";
import type { Derived } from "./settings";

/** The lines of the preview's error, or the options with their defaults. The user's own settings win. */
export function validateSettings(
    own: OwnSettings,
    derived: Derived,
    derivedFlags: Record<string, string>,
): { problems: string[]; options?: EtcdOptions } {
    const texts = Object.entries(derived).map(([key, value]) => [
        key,
        typeof value === "object" ? JSON.stringify(value) : value?.toString(),
    ]);
    // The config also has the providers' keys, so unknown keys are skipped. The preview reports a misspelled setting.
    const chosen = KEYS.filter((key) => own[key] !== undefined).map((key) => [key, own[key]]);
    const args = argsOfConfig(Object.fromEntries([...texts, ...chosen]) as OwnSettings) as PlainArgs;
    if (typeof (args.etcdFlags ?? {}) === "object") {
        args.etcdFlags = { ...derivedFlags, ...args.etcdFlags };
    }
    const problems = problemsOf(args).map((problem) => formatProblem(problem).trim());
    return { problems, options: problems.length === 0 ? resolve(args) : undefined };
}
