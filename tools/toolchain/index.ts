/**
 * Finds or installs every program. A suitable version on PATH comes first, then the cache, which is keyed by name and
 * version. A missing program is downloaded if releases.ts lists it and its site answers. Otherwise it is built from its
 * published Go module or from the checkout.
 */
import * as fs from "fs";
import * as path from "path";

import { collect } from "../support/run";
import { withLock } from "../support/lock";
import { cacheDirectory } from "../support/paths";
import { say } from "../support/progress";
import { build } from "./build";
import { download, isKnownUnreachable } from "./download";
import { find, systemTools } from "./packages";
import { versionArgsOf, RECIPES, type Recipe } from "./recipes";
import { RELEASES } from "./releases";

/** Returns the absolute paths of the named recipes' programs. */
export async function resolveTools(names: string[]): Promise<Record<string, string>> {
    const tools: Record<string, string> = {};
    const missing = new Map<string, Search>();
    for (const name of names) {
        const search = await searchPath(RECIPES[name]!);
        const found = search.programs ?? inCache(name);
        Object.assign(tools, found);
        if (!found) {
            missing.set(name, search);
        }
    }
    if (missing.size > 0) {
        say(`- installing into the cache (first run only): ${[...missing.keys()].join(", ")}`);
        await withLock(cacheDirectory("tools", "install"), "the tool cache", async () => {
            for (const [name, { mismatch }] of missing) {
                Object.assign(tools, inCache(name) ?? (await install(name, mismatch)));
            }
        });
    }
    return tools;
}

const directoryOf = (name: string) => cacheDirectory("tools", `${name}-${RECIPES[name]!.version}`);

/** A recipe's programs in the cache, or undefined if one is missing. */
function inCache(name: string): Record<string, string> | undefined {
    const directory = directoryOf(name);
    const programs = Object.keys(RECIPES[name]!.programs).map((program): [string, string] => [
        program,
        path.join(directory, program),
    ]);
    return programs.every(([, file]) => fs.existsSync(file)) ? Object.fromEntries(programs) : undefined;
}

interface Search {
    /** The recipe's programs, if all are on PATH in a suitable version. */
    programs?: Record<string, string>;
    /** Names a program on PATH that has an unsuitable version. */
    mismatch?: string;
}

async function searchPath(recipe: Recipe): Promise<Search> {
    const programs: Record<string, string> = {};
    for (const program of Object.keys(recipe.programs)) {
        const file = find(program);
        const versionArgs = versionArgsOf(recipe, program);
        if (!file || !versionArgs) {
            return {};
        }
        const printed = await collect([file, ...versionArgs], { timeout: 10_000 }).then(
            ({ stdout, stderr }) => stdout + stderr,
            () => "",
        );
        if (!recipe.accepts!(printed)) {
            const version = /\d+\.\d+\.\d+/.exec(printed)?.[0];
            const found = version ? `is version ${version}` : "reports no version";
            return { mismatch: `${file} ${found}, but version ${recipe.needs ?? recipe.version} is needed` };
        }
        programs[program] = file;
    }
    return { programs };
}

async function install(name: string, mismatch?: string): Promise<Record<string, string>> {
    if (mismatch) {
        say(`  ${mismatch}`);
    }
    const directory = directoryOf(name);
    fs.rmSync(directory, { recursive: true, force: true });
    const archives = RELEASES[name] ?? [];
    // A site that was unreachable is skipped only if the program can be built instead.
    const canBuild = !RECIPES[name]!.isPackaged && find("go") !== undefined;
    const isSkipped = canBuild && archives.some(({ url }) => isKnownUnreachable(new URL(url).hostname));
    if (isSkipped || !(await download(archives, Object.keys(RECIPES[name]!.programs), directory))) {
        if (RECIPES[name]!.isPackaged) {
            return systemTools([name]);
        }
        await build(name, RECIPES[name]!, directory, mismatch);
    }
    return inCache(name)!;
}
