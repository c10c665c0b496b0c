/** Builds the component's npm tarball: compiled JavaScript, type declarations and the unchanged shell scripts. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { must } from "../../support/run";

const SOURCE = path.join(CHECKOUT, "components");

/** Needed only to compile TypeScript at run time, so the package does not depend on them. */
const COMPILE_DEPENDENCIES = ["@swc/core", "@types/node", "ts-node", "typescript"];

interface Manifest {
    name: string;
    version: string;
    description: string;
    license: string;
    dependencies: Record<string, string>;
}

/** Writes the tarball into `directory` and returns its path. Throws with the output of tsc or npm if they fail. */
export async function npmPackage(directory: string): Promise<string> {
    const work = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-package-"));
    try {
        const compiler = path.join(CHECKOUT, "node_modules/.bin/tsc");
        const output = ["--noEmit", "false", "--declaration", "--rootDir", SOURCE, "--outDir", work];
        await must([compiler, "--project", SOURCE, ...output]);
        fs.cpSync(path.join(SOURCE, "etcd-cluster/scripts"), path.join(work, "etcd-cluster/scripts"), {
            recursive: true,
        });
        fs.copyFileSync(path.join(CHECKOUT, "LICENSE"), path.join(work, "LICENSE"));
        const manifest = JSON.parse(fs.readFileSync(path.join(SOURCE, "package.json"), "utf8")) as Manifest;
        fs.writeFileSync(path.join(work, "package.json"), JSON.stringify(published(manifest), undefined, 4));
        fs.mkdirSync(directory, { recursive: true });
        const name = await must(["npm", "pack", "--silent", "--pack-destination", directory], { cwd: work });
        return path.join(directory, name.trim());
    } finally {
        fs.rmSync(work, { recursive: true, force: true });
    }
}

/** Pulumi's packages are peer dependencies, because two copies of an SDK do not recognise each other's resources. */
function published({ name, version, description, license, dependencies }: Manifest): object {
    const isPeer = (each: string) => each.startsWith("@pulumi/");
    const needed = Object.entries(dependencies).filter(([each]) => !COMPILE_DEPENDENCIES.includes(each));
    return {
        name,
        version,
        description,
        license,
        main: "index.js",
        types: "index.d.ts",
        dependencies: Object.fromEntries(needed.filter(([each]) => !isPeer(each))),
        peerDependencies: Object.fromEntries(
            needed.filter(([each]) => isPeer(each)).map(([each, at]) => [each, `^${at}`]),
        ),
    };
}
