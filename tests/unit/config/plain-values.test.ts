// The arguments that cannot be Outputs: the error, the docstring, the schema and the manual agree on them.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import * as pulumi from "@pulumi/pulumi";

import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { PLAIN_PATHS } from "../../support/unit/outputs";

interface Property {
    $ref?: string;
    plain?: true;
    description?: string;
    items?: Property;
    additionalProperties?: Property;
}
type Properties = Record<string, Property>;

const read = (file: string) => fs.readFileSync(path.join(__dirname, "../../..", file), "utf8");
const { resources, types } = JSON.parse(read("components/schema.json")) as {
    resources: Record<string, { inputProperties: Properties }>;
    types: Record<string, { properties?: Properties }>;
};

/** Every node of the schema by path. An item has the description of its list or map. */
function nodesOf(properties: Properties, prefix = ""): [path: string, property: Property][] {
    return Object.entries(properties).flatMap(([key, property]) => {
        const item = property.items ?? property.additionalProperties;
        const fields = types[property.$ref?.replace("#/types/", "") ?? ""]?.properties ?? {};
        const parts = item ? { "*": { ...item, description: property.description } } : fields;
        return [[`${prefix}${key}`, property], ...nodesOf(parts, `${prefix}${key}.`)];
    });
}

const NODES = new Map(nodesOf(resources["etcd-cluster:index:EtcdCluster"]!.inputProperties));

const nested = ([step, ...rest]: string[], value: unknown): unknown =>
    step === undefined ? value : { [step]: nested(rest, value) };

describe("an argument that must be plain", () => {
    for (const [pattern, reason] of PLAIN_PATHS) {
        it(`${pattern}: is refused as an Output or a Promise, and the error and the docstring say why`, () => {
            const key = pattern.replaceAll("*", "0");
            for (const value of [pulumi.output("a"), Promise.resolve("a")]) {
                const problems = problemsOf(nested(key.split("."), value) as object);
                assert.deepEqual(
                    problems.map((each) => [each.key, each.fix]),
                    [[key, `It must be a plain value, because it ${reason}.`]],
                );
            }
            const lastWords = reason.split(";")[0]!.split(" ").slice(-3).join(" ");
            const docstring = NODES.get(pattern)!.description!.replaceAll("\n", " ").replaceAll("`", "");
            assert.match(docstring, new RegExp(`Outputs?, .*(because|which) .*${lastWords}[.;]`));
        });
    }

    it("is plain in the schema, and nothing else is", () => {
        const plain = [...NODES].filter(([, property]) => property.plain).map(([where]) => where);
        const isInsidePlain = (where: string) => /^(tlsCaGenerations|tlsMigration)\./.test(where);
        assert.deepEqual(
            plain.filter((where) => !isInsidePlain(where)).sort(),
            PLAIN_PATHS.map(([where]) => where).sort(),
        );
    });

    it("cannot contain an Output either", () => {
        const problems = problemsOf({ tlsCaGenerations: [pulumi.output(1) as never] });
        assert.match(problems.map(({ fix }) => fix).join(), /^It must be a plain value, because it decides which CAs/);
    });

    it("is listed in the manual", () => {
        const section = /## Outputs as arguments([^]*?)\n## /.exec(read("docs/component.md"))![1]!;
        const keys = PLAIN_PATHS.map(([where]) => where).filter((where) => !where.includes("."));
        assert.deepEqual(
            keys.filter((key) => !section.includes(`\`${key}\``)),
            [],
        );
    });
});
