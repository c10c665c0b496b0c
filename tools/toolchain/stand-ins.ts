/**
 * Bundles each stand-in from tools/dev-cluster/providers into one cached file. The engine starts four of them for every
 * command, and unbundled each would resolve and compile hundreds of modules. Bundles are keyed by a hash of their
 * inputs, so they are never stale. Old bundles are kept, because a running engine or shell may still have them on its
 * PATH.
 */
import * as fs from "fs";
import * as path from "path";

import { buildSync } from "esbuild";

import { hashOfFiles } from "../support/hash";
import { cacheDirectory, CHECKOUT } from "../support/paths";

/** The program names that the engine searches PATH for. */
export const STAND_INS = [
    "pulumi-language-nodejs",
    "pulumi-resource-kubernetes",
    "pulumi-resource-random",
    "pulumi-resource-tls",
];

const SOURCES = path.join(CHECKOUT, "tools/dev-cluster/providers");

/** A bundle's inputs besides its sources: the npm packages, the kubeconfig reader, and the bundler's options. */
const OTHER_INPUTS = [
    "package-lock.json",
    "tsconfig.json",
    "components/etcd-cluster/util/kubernetes-target.ts",
    "components/etcd-cluster/util/kubeconfig.ts",
    "components/etcd-cluster/util/yaml.ts",
    "tools/toolchain/stand-ins.ts",
];

/**
 * Returns a directory for PATH with only these programs, so that it never hides an official one. Throws if bundling
 * fails.
 */
export function standIns(programs: string[], sources = SOURCES): string {
    const hashes = [hashOfSources(sources), hashOfFiles(CHECKOUT, OTHER_INPUTS)].map((hash) => hash.slice(0, 12));
    const kinds = programs.map((program) => program.replace(/^pulumi-(language-|resource-)/, ""));
    const directory = cacheDirectory("stand-ins", [...hashes, ...kinds].join("-"));
    if (!fs.existsSync(directory)) {
        createAtomically(directory, (draft) => bundle(programs, sources, draft));
    }
    return directory;
}

function hashOfSources(directory: string): string {
    const files = fs.readdirSync(directory, { recursive: true, encoding: "utf8" });
    return hashOfFiles(directory, files.filter((name) => name.endsWith(".ts")).sort());
}

/** Creates the directory atomically. Concurrent runs produce the same content, so the first one wins. */
function createAtomically(directory: string, fill: (draft: string) => void): void {
    fs.mkdirSync(path.dirname(directory), { recursive: true });
    const draft = fs.mkdtempSync(`${directory}.`);
    try {
        fill(draft);
        fs.renameSync(draft, directory);
    } catch (error) {
        if (!fs.existsSync(directory)) {
            throw error;
        }
    } finally {
        fs.rmSync(draft, { recursive: true, force: true });
    }
}

/** Not minified, so that stack traces stay readable. Source maps would double the startup time. */
function bundle(programs: string[], sources: string, directory: string): void {
    const entry = (program: string) => path.join(sources, program.replace(/^pulumi-(resource-)?/, ""), "main.ts");
    const { outputFiles } = buildSync({
        entryPoints: Object.fromEntries(programs.map((program) => [program, entry(program)])),
        absWorkingDir: CHECKOUT,
        bundle: true,
        platform: "node",
        target: "node26",
        banner: { js: "#!/usr/bin/env node" },
        outdir: directory,
        write: false,
        logLevel: "silent",
    });
    for (const file of outputFiles) {
        fs.writeFileSync(path.join(directory, path.basename(file.path, ".js")), file.contents, { mode: 0o755 });
    }
}
