// The dependency rules of components/etcd-cluster.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

const ROOT = path.join(__dirname, "../../components/etcd-cluster");
const FEATURES = ["members", "rollout", "tls", "clients", "backup", "defrag", "monitoring"];

type Edge = [from: string, to: string];

/** The relative imports, as paths below ROOT. */
function readImports({ withTypes }: { withTypes: boolean }): Edge[] {
    const files = fs.readdirSync(ROOT, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".ts"));
    return files.flatMap((file) => {
        const source = fs.readFileSync(path.join(ROOT, file), "utf8");
        const text = withTypes ? source : source.replace(/^(import|export) type [^;=]*;$/gm, "");
        return [...text.matchAll(/\b(?:from |import |import\(|require\()"(\.[^"]*)"/g)].map(([, specifier]): Edge => {
            const target = path.join(path.dirname(file), specifier!);
            const resolved = [`${target}.ts`, path.join(target, "index.ts")].find((each) => files.includes(each));
            assert.ok(resolved, `${file} imports ${specifier}, which is not part of the component`);
            return [file, resolved];
        });
    });
}

/** The nodes of one cycle, or undefined if there is none. */
function findCycle(edges: Edge[]): string[] | undefined {
    const acyclic = new Set<string>();
    const visit = (node: string, trail: string[]): string[] | undefined => {
        if (trail.includes(node)) {
            return [...trail.slice(trail.indexOf(node)), node];
        }
        if (acyclic.has(node)) {
            return undefined;
        }
        for (const [, next] of edges.filter(([from]) => from === node)) {
            const cycle = visit(next, [...trail, node]);
            if (cycle) {
                return cycle;
            }
        }
        acyclic.add(node);
        return undefined;
    };
    return edges.map(([from]) => visit(from, [])).find((cycle) => cycle !== undefined);
}

const topLevel = (file: string) => file.split(path.sep)[0]!;

describe("the component's imports", () => {
    const imports = readImports({ withTypes: true });

    it("are checked by a search that finds a cycle", () => {
        assert.ok(imports.some(([from, to]) => from === "cluster.ts" && topLevel(to) === "members"));
        assert.deepEqual(
            findCycle([
                ["a", "b"],
                ["b", "c"],
                ["c", "b"],
            ]),
            ["b", "c", "b"],
        );
    });

    it("have no cycle between files at run time", () => {
        assert.equal(findCycle(readImports({ withTypes: false }))?.join(" -> "), undefined);
    });

    it("have no cycle between directories, not even for types", () => {
        const edges = imports.map(([from, to]): Edge => [topLevel(from), topLevel(to)]);
        assert.equal(findCycle(edges.filter(([from, to]) => from !== to))?.join(" -> "), undefined);
    });

    for (const directory of ["config", "args", "shared", "compat", "util"]) {
        it(`never lead from ${directory}/ to a feature`, () => {
            const found = imports.filter(
                ([from, to]) => topLevel(from) === directory && FEATURES.includes(topLevel(to)),
            );
            assert.deepEqual(found, []);
        });
    }
});
