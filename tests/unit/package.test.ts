// components/ is published as a package, so it must declare its dependencies in the versions that the tests use.
import assert from "assert";
import * as fs from "fs";
import { isBuiltin } from "module";
import * as path from "path";

const ROOT = path.join(__dirname, "../..");

interface Manifest {
    version: string;
    dependencies: Record<string, string>;
    devDependencies?: Record<string, string>;
}
const manifest = (directory: string) =>
    JSON.parse(fs.readFileSync(path.join(ROOT, directory, "package.json"), "utf8")) as Manifest;

describe("the component's package", () => {
    const [own, root] = [manifest("components"), manifest(".")];

    it("uses the same versions as the project", () => {
        const all = { ...root.devDependencies, ...root.dependencies };
        assert.equal(own.version, root.version);
        for (const [name, version] of Object.entries(own.dependencies)) {
            assert.equal(version, all[name], name);
        }
        const example = manifest("examples/typescript").dependencies["etcd-cluster"];
        assert.equal(path.basename(example!), `etcd-cluster-${own.version}.tgz`);
    });

    it("declares every package that it imports at run time", () => {
        const files = fs.readdirSync(path.join(ROOT, "components"), { recursive: true, encoding: "utf8" });
        const imported = files
            .filter((name) => name.endsWith(".ts") && !name.startsWith("node_modules"))
            .map((name) => fs.readFileSync(path.join(ROOT, "components", name), "utf8"))
            .flatMap((text) => [...text.matchAll(/^import (?!type )[^;]*? from "([^."][^"]*)";$/gm)])
            .map(([, name]) => /^(@[^/]+\/)?[^/]+/.exec(name!)![0])
            .filter((name) => !isBuiltin(name));
        assert.ok(imported.includes("@pulumi/kubernetes"));
        const missing = [...new Set(imported)].filter((name) => !(name in own.dependencies));
        assert.deepEqual(missing, []);
    });
});
