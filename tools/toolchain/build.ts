/** Builds programs from published Go modules or from the checkout. The output directory appears only when complete. */
import * as fs from "fs";
import * as path from "path";

import { must } from "../support/run";
import { step, type Report } from "../support/progress";
import type { Recipe } from "./recipes";

/** The linker strips the debug information anyway, and not generating it makes the build about 10% faster. */
const NO_DEBUG_INFO = ["-gcflags=all=-dwarf=false"];

/**
 * Builds all programs of a recipe into `directory`. Throws if Go is missing or fails. `mismatch` says why the program on
 * PATH is unsuitable.
 */
export async function build(name: string, recipe: Recipe, directory: string, mismatch?: string): Promise<void> {
    await requireGo(`${mismatch ?? `${name} ${recipe.version} is missing`}. It was not downloaded, and building it`);
    const work = `${directory}.building`;
    fs.rmSync(work, { recursive: true, force: true });
    fs.mkdirSync(path.join(work, "bin"), { recursive: true });
    const origin = recipe.source ? "the checkout" : "its Go module";
    await step(`building ${name} ${recipe.version} from ${origin}`, async (report) => {
        const source = recipe.source ?? (await prepare(recipe, path.join(work, "source"), report));
        const flags = ["-v", ...NO_DEBUG_INFO, "-ldflags", linkerFlags(recipe), ...moduleFlags(recipe)];
        const packages = Object.values(recipe.programs);
        await go(["build", ...flags, "-o", `${path.join(work, "bin")}/`, ...packages], source, report);
        Object.entries(recipe.programs).forEach(([program, pkg]) => rename(path.join(work, "bin"), program, pkg));
    });
    fs.mkdirSync(path.dirname(directory), { recursive: true });
    fs.renameSync(path.join(work, "bin"), directory);
    fs.rmSync(work, { recursive: true, force: true });
}

/** `go build` names a program after the last path element that is not a version: "server/v3" becomes "server". */
function rename(bin: string, program: string, pkg: string): void {
    const built = pkg
        .split("/")
        .filter((part) => !/^v\d+$/.test(part))
        .pop()!;
    fs.renameSync(path.join(bin, built), path.join(bin, program));
}

function linkerFlags({ values = {} }: Recipe): string {
    return ["-s -w", ...Object.entries(values).map(([name, value]) => `-X ${name}=${value}`)].join(" ");
}

/** A build must not write to the checkout. Other flags are avoided so that programs can share Go's build cache. */
function moduleFlags({ source, unpack }: Recipe): string[] {
    if (source) {
        return ["-mod=readonly", "-buildvcs=false"];
    }
    return unpack ? ["-mod=mod"] : [];
}

/** Creates a directory whose go.mod requires the recipe's modules, and returns it. */
async function prepare(recipe: Recipe, source: string, report: Report): Promise<string> {
    fs.mkdirSync(source, { recursive: true });
    report("fetching modules");
    if (recipe.unpack) {
        return unpack(recipe.modules[0]!, source, report);
    }
    await go(["mod", "init", "local/toolchain"], source);
    await go(["get", ...recipe.modules], source, report);
    return source;
}

/** Downloads a module and returns its read-only source directory. */
async function download(module: string, cwd: string): Promise<string> {
    return (JSON.parse(await go(["mod", "download", "-json", module], cwd)) as { Dir: string }).Dir;
}

/** Copies the subdirectory `part` of a module into `directory`. Throws if Go is missing or fails. */
export async function extract(module: string, part: string, directory: string): Promise<void> {
    await requireGo(`fetching ${module}`);
    await fill(directory, `fetching ${part} of ${module}`, async (work) => {
        fs.cpSync(path.join(await download(module, work), part), work, { recursive: true });
        await must(["chmod", "-R", "u+w", work]);
    });
}

/** Creates `directory` atomically: `populate` fills a work directory, which is then renamed. */
export async function fill(
    directory: string,
    title: string,
    populate: (work: string) => Promise<unknown>,
): Promise<void> {
    const work = `${directory}.building`;
    fs.rmSync(work, { recursive: true, force: true });
    fs.mkdirSync(work, { recursive: true });
    await step(title, () => populate(work));
    fs.renameSync(work, directory);
}

/**
 * Kubernetes builds only from its own source tree. Its go.mod points at local staging modules, which are published
 * under the same minor version.
 */
async function unpack(module: string, source: string, report: Report): Promise<string> {
    const directory = await download(module, source);
    fs.cpSync(directory, source, {
        recursive: true,
        filter: (from) => !["staging", "vendor", "go.work", "go.work.sum"].includes(path.relative(directory, from)),
    });
    await must(["chmod", "-R", "u+w", source]);
    const file = path.join(source, "go.mod");
    const version = module.replace(/^.*@v1\./, "v0.");
    const published = fs
        .readFileSync(file, "utf8")
        .replace(
            /^(\s*(k8s\.io\/\S+) =>) \.\/staging\/\S+$/gm,
            (_, left: string, name: string) => `${left} ${name} ${version}`,
        );
    fs.writeFileSync(file, published);
    report("compiling");
    return source;
}

/** Runs `go`. With `-v`, each line of standard error stands for one compiled package. */
async function go(args: string[], cwd: string, report?: Report): Promise<string> {
    let packages = 0;
    const onLine = () => report?.(args[0] === "build" ? `${++packages} packages compiled` : "fetching modules");
    return must(["go", ...args], {
        cwd,
        // The compiler is short of CPU, not of memory.
        env: { GOGC: "400", ...process.env, CGO_ENABLED: "0", GOFLAGS: "", GOWORK: "off" },
        onLine,
    });
}

/** The version in the checkout's go.mod files. */
const MIN_GO_MINOR = 27;

async function requireGo(task: string): Promise<void> {
    const version = await must(["go", "version"]).catch(() => "");
    const [, minor] = /\bgo1\.(\d+)/.exec(version) ?? [];
    if (!(Number(minor) >= MIN_GO_MINOR)) {
        const found = version && ` Found: ${version.trim()}.`;
        throw new Error(`${task} needs Go 1.${MIN_GO_MINOR} or later (https://go.dev/dl/).${found}`);
    }
}
