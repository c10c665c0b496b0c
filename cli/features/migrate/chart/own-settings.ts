/** Separates the user's own settings from the project's defaults, which `pulumi config` shows as if they were set. */
import type { Location } from "../../../stack/location";

export type OwnSettings = Record<string, string | undefined>;

/** The settings that the user has chosen, including secrets, and the program's arguments as far as a preview knows them. */
export async function readOwnSettings({ stack, args = {} }: Location): Promise<OwnSettings> {
    const configured = Object.entries(await stack.readConfig("--show-secrets")).filter(
        ([key, value = ""]) =>
            !["", "{}", "[]"].includes(value) && !stack.project!.isDefault(stack.name!, stack.fullKey(key), value),
    );
    const passed = Object.entries(args).map(
        ([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)] as const,
    );
    return Object.fromEntries([...configured, ...passed]);
}
