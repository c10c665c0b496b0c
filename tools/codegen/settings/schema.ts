/** Generates the schema for other languages, which the Pulumi SDK infers from the component's types and doc comments. */
import * as path from "path";

import { Analyzer } from "@pulumi/pulumi/provider/experimental/analyzer";
import { generateSchema, type PackageSpec } from "@pulumi/pulumi/provider/experimental/schema";
import * as prettier from "prettier";

import { CHECKOUT } from "../../support/paths";

const COMPONENTS = path.join(CHECKOUT, "components");

let inferred: PackageSpec | undefined;

/** Throws on a type that the schema cannot express, such as a union of string literals. */
export const inferredSchema = (): PackageSpec => (inferred ??= infer());

function infer(): PackageSpec {
    // eslint-disable-next-line @typescript-eslint/no-require-imports
    const manifest = require(path.join(COMPONENTS, "package.json")) as {
        name: string;
        version: string;
        description: string;
    };
    const { name, version, description } = manifest;
    const found = new Analyzer(COMPONENTS, name, manifest, new Set(["EtcdCluster"])).analyze();
    const { components, typeDefinitions, dependencies } = found;
    return generateSchema(name, version, description, components, typeDefinitions, dependencies);
}

export async function schema(): Promise<string> {
    const style = await prettier.resolveConfig(path.join(COMPONENTS, "schema.json"));
    return prettier.format(JSON.stringify(inferredSchema()), { ...style, parser: "json" });
}
