/** The settings that the user has chosen. `pulumi config` shows the project's defaults as if they were set. */
import * as fs from "fs";

import { parse } from "yaml";

import { findProject, type Stack } from "../stack/stack";

export type OwnSettings = Record<string, string | undefined>;

function readConfigBlock(file: string): Record<string, { default?: unknown } | null> {
    const document = (fs.existsSync(file) ? parse(fs.readFileSync(file, "utf8")) : null) as { config?: never } | null;
    return document?.config ?? {};
}

/** It includes secrets. A value from an ESC environment counts unless it equals the default. */
export async function readOwnSettings(stack: Stack): Promise<OwnSettings> {
    const written = Object.keys(readConfigBlock(stack.configFile));
    const declared = readConfigBlock(findProject()!);
    const isOwn = ([key, value = ""]: [string, string | undefined]) => {
        const fallback = declared[key]?.default;
        const isDefault = value === fallback || value === JSON.stringify(fallback);
        const isEmpty = ["", "{}", "[]"].includes(value);
        return !isEmpty && (!isDefault || written.some((each) => each.split(":").at(-1) === key));
    };
    return Object.fromEntries(Object.entries(await stack.config("--show-secrets")).filter(isOwn));
}
