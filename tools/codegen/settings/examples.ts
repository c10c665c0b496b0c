/** The examples of a setting, as values and as commands. */
import type { AnySetting } from "../../../components/etcd-cluster/settings/values/setting";

/** A boolean or a choice that declares none has its other values as examples. */
export function examplesOf({ examples, kind, check, default: unset }: AnySetting): readonly unknown[] {
    const choices: readonly unknown[] = kind === "boolean" ? [true, false] : (check.choices ?? []);
    return examples ?? choices.filter((value) => value !== unset);
}

/** The paths and values for `pulumi config set --path`. */
function leavesOf(path: string, value: unknown): [path: string, value: string][] {
    if (typeof value !== "object" || value === null) {
        return [[path, String(value)]];
    }
    const step = (key: string): string =>
        Array.isArray(value) ? `[${key}]` : /^\w+$/.test(key) ? `.${key}` : `["${key}"]`;
    return Object.entries(value).flatMap(([key, part]) => leavesOf(path + step(key), part));
}

/** The first example of a list or an object, with the settings that it needs. Empty for any other setting. */
export function examplePaths(key: string, setting: AnySetting): [path: string, value: string][] {
    const [first] = examplesOf(setting);
    const config = typeof first === "object" ? { [key]: first, ...setting.needs } : {};
    return Object.entries(config).flatMap(([path, value]) => leavesOf(path, value));
}

/** Examples contain no single quotes, so nothing needs escaping. */
const quote = (word: string): string => (/^[\w./%-]+$/.test(word) ? word : `'${word}'`);

export const exampleCommands = (key: string, setting: AnySetting): string[] =>
    examplePaths(key, setting).map(([path, value]) => `pulumi config set --path ${quote(path)} ${quote(value)}`);
