/** The tarball of the component: translated, with types, and with the scripts as they are. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { must } from "../../support/run";

const SOURCE = path.join(CHECKOUT, "components");

/** Only the translation of TypeScript as it runs needs these. */
const TRANSLATORS = ["@swc/core", "@types/node", "ts-node", "typescript"];

interface Manifest {
    name: string;
    version: string;
    description: string;
    license: string;
    dependencies: Record<string, string>;
}

/** Writes the tarball into that folder; gives its path. Errors: what the compiler or npm said. */
export async function npmPackage(folder: string): Promise<string> {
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
        fs.mkdirSync(folder, { recursive: true });
        const name = await must(["npm", "pack", "--silent", "--pack-destination", folder], { cwd: work });
        return path.join(folder, name.trim());
    } finally {
        fs.rmSync(work, { recursive: true, force: true });
    }
}

/** Pulumi's own packages are the program's: two copies of one SDK would not know each other's resources. */
function published({ name, version, description, license, dependencies }: Manifest): object {
    const isShared = (each: string) => each.startsWith("@pulumi/");
    const needed = Object.entries(dependencies).filter(([each]) => !TRANSLATORS.includes(each));
    return {
        name,
        version,
        description,
        license,
        main: "index.js",
        types: "index.d.ts",
        dependencies: Object.fromEntries(needed.filter(([each]) => !isShared(each))),
        peerDependencies: Object.fromEntries(
            needed.filter(([each]) => isShared(each)).map(([each, at]) => [each, `^${at}`]),
        ),
    };
}
