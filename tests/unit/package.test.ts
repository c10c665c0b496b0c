// Three package.json files describe what users install: the root's is the npm package, that of components/ is the Pulumi
// package for other languages, and that of stacks/ is the root program. Each must name the versions that the tests use.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as fs from "fs";
import { isBuiltin } from "module";
import * as path from "path";

import { parse } from "yaml";

import { CHECKOUT } from "../../tools/support/paths";
import { sourceFiles } from "../../tools/test-runner/source-files";

type Versions = Record<string, string>;

interface Manifest {
    name: string;
    version: string;
    workspaces?: string[];
    dependencies: Versions;
    peerDependencies?: Versions;
    devDependencies?: Versions;
}

interface Lockfile {
    packages: Record<string, { version: string; integrity?: string; dev?: boolean; dependencies?: Versions }>;
}

const read = (file: string): string => fs.readFileSync(path.join(CHECKOUT, file), "utf8");
const manifest = (directory: string): Manifest => JSON.parse(read(`${directory}/package.json`)) as Manifest;
const locked = (directory: string): Lockfile["packages"] =>
    (JSON.parse(read(`${directory}/package-lock.json`)) as Lockfile).packages;

/** The packages that the TypeScript files in these directories load at run time. */
function importsOf(...directories: string[]): string[] {
    const names = directories
        .flatMap((directory) => sourceFiles(CHECKOUT, directory))
        .filter((file) => file.endsWith(".ts"))
        .flatMap((file) => [...read(file).matchAll(/(?:^import (?!type )[^;]*? from |await import\()"([^."][^"]*)"/gm)])
        .map(([, name]) => /^(@[^/]+\/)?[^/]+/.exec(name!)![0])
        .filter((name) => !isBuiltin(name));
    assert.ok(names.includes("@pulumi/pulumi"));
    return [...new Set(names)];
}

const missingFrom = (declared: Versions, names: string[]): string[] => names.filter((name) => !(name in declared));

describe("the packages", () => {
    const [root, plugin, program] = [manifest("."), manifest("components"), manifest("stacks")];
    const tested = { ...root.devDependencies, ...root.dependencies };

    it("have one name and version, and pin the versions that the tests use", () => {
        assert.deepEqual([root.name, plugin.name], ["etcd-cluster", "etcd-cluster"]);
        for (const { name, version, dependencies } of [plugin, program]) {
            assert.equal(version, root.version, name);
            Object.entries(dependencies).forEach(([each, pin]) => assert.equal(pin, tested[each], `${name}: ${each}`));
        }
        for (const example of ["typescript", "one-program", "several-clusters", "eks"]) {
            const source = manifest(`examples/${example}`).dependencies["etcd-cluster"];
            assert.equal(path.basename(source!), `etcd-cluster-${root.version}.tgz`);
        }
    });

    describe("the npm package", () => {
        it("declares every package that the command, the component and the policy pack import", () => {
            // The program that init writes imports the package itself.
            const declared = { ...root.dependencies, ...root.peerDependencies, "etcd-cluster": "" };
            assert.deepEqual(
                missingFrom(declared, importsOf("backup-restore", "cli", "components", "etcd-client", "stacks")),
                [],
            );
        });

        it("takes Pulumi's SDKs from the user's project, in ranges that begin at the tested versions", () => {
            const sdks = Object.entries(tested).filter(([name]) => name.startsWith("@pulumi/"));
            assert.deepEqual(
                Object.keys(root.peerDependencies!),
                sdks.map(([name]) => name),
            );
            for (const [name, pin] of sdks) {
                assert.equal(root.peerDependencies![name], `^${pin}`, name);
            }
        });

        it("is not built by npm ci in a checkout", () => {
            // The build would start Node.js again, so with this preload every attempt to build fails.
            const script = path.join(CHECKOUT, "tools/codegen/package/prepare.mjs");
            const preload = "data:text/javascript,process.execPath='/no/such/node'";
            const statusIn = (project: string): number | null =>
                spawnSync(process.execPath, ["--import", preload, script], {
                    env: { npm_config_local_prefix: project },
                }).status;
            assert.equal(statusIn(CHECKOUT), 0);
            assert.equal(statusIn(path.join(CHECKOUT, "examples/typescript")), 1);
        });
    });

    describe("the Pulumi package", () => {
        it("declares every package that the component imports", () => {
            assert.deepEqual(
                missingFrom(plugin.dependencies, importsOf("backup-restore", "components", "etcd-client")),
                [],
            );
        });

        it("is no workspace, because Pulumi would install the whole repository's dependencies", () => {
            assert.deepEqual(root.workspaces, ["stacks"]);
        });

        it("locks its dependencies to the files that the tests use", () => {
            const { "": own, ...packages } = locked("components");
            assert.deepEqual(own!.dependencies, plugin.dependencies);
            const known = new Set(Object.values(locked(".")).map(({ integrity }) => integrity));
            assert.deepEqual(
                Object.keys(packages).filter((name) => !known.has(packages[name]!.integrity)),
                [],
            );
        });
    });

    describe("the root program", () => {
        it("has its imports and its compiler after npm ci --omit=dev", () => {
            const packages = locked(".");
            const needed = [
                ...importsOf("index.ts", "backup-restore", "components", "etcd-client", "stacks"),
                "@swc/core",
                "ts-node",
                "typescript",
            ];
            assert.deepEqual(
                needed.filter((name) => packages[`node_modules/${name}`]!.dev),
                [],
            );
        });

        it("starts at index.ts, not at the library's entry point", () => {
            assert.equal((parse(read("Pulumi.yaml")) as { main: string }).main, "index.ts");
        });
    });
});
