// The dependency rules of components/etcd-cluster.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

const ROOT = path.join(__dirname, "../../components/etcd-cluster");
/** These list the features. The types of the arguments and options come from them, so any file may import their types. */
const LISTS = ["args.ts", "features.ts"];
const MACHINERY = ["config", "shared", "compat", "util"];

type Edge = [from: string, to: string];

/** The only part of the archiver that Pulumi loads. */
const CATALOGUE = "../../archiver/catalogue/names";

/** The relative imports, as paths below ROOT. */
function readImports({ withTypes }: { withTypes: boolean }): Edge[] {
    const files = fs.readdirSync(ROOT, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".ts"));
    return files.flatMap((file) => {
        const source = fs.readFileSync(path.join(ROOT, file), "utf8");
        const text = withTypes ? source : source.replace(/^(import|export) type [^;=]*;$/gm, "");
        return [...text.matchAll(/\b(?:from |import |import\(|require\()"(\.[^"]*)"/g)].flatMap(
            ([, specifier]): Edge[] => {
                const target = path.join(path.dirname(file), specifier!);
                if (target === CATALOGUE) {
                    return [];
                }
                const resolved = [`${target}.ts`, path.join(target, "index.ts")].find((each) => files.includes(each));
                assert.ok(resolved, `${file} imports ${specifier}, which is not part of the component`);
                return [[file, resolved]];
            },
        );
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

    const atRunTime = readImports({ withTypes: false });
    const layered = [...atRunTime, ...imports.filter(([, to]) => !LISTS.includes(to))];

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
        assert.equal(findCycle(atRunTime)?.join(" -> "), undefined);
    });

    it("have no cycle between directories, not even for types", () => {
        const edges = layered.map(([from, to]): Edge => [topLevel(from), topLevel(to)]);
        assert.equal(findCycle(edges.filter(([from, to]) => from !== to))?.join(" -> "), undefined);
    });

    it("never lead from the machinery to a feature", () => {
        const allowed = [...MACHINERY, "names.ts"];
        const found = layered.filter(
            ([from, to]) => MACHINERY.includes(topLevel(from)) && !allowed.includes(topLevel(to)),
        );
        assert.deepEqual(found, []);
    });
});
