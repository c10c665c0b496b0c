/** Generates the schema for other languages, which the Pulumi SDK infers from the component's types and doc comments. */
import * as path from "path";

import { Analyzer } from "@pulumi/pulumi/provider/experimental/analyzer";
import { generateSchema } from "@pulumi/pulumi/provider/experimental/schema";
import * as prettier from "prettier";

import { CHECKOUT } from "../../support/paths";

const COMPONENTS = path.join(CHECKOUT, "components");

/** Throws on a type that the schema cannot express, such as a union of string literals. */
export async function schema(): Promise<string> {
    // eslint-disable-next-line @typescript-eslint/no-require-imports
    const manifest = require(path.join(COMPONENTS, "package.json")) as {
        name: string;
        version: string;
        description: string;
    };
    const { name, version, description } = manifest;
    const found = new Analyzer(COMPONENTS, name, manifest, new Set(["EtcdCluster"])).analyze();
    const { components, typeDefinitions, dependencies } = found;
    const inferred = generateSchema(name, version, description, components, typeDefinitions, dependencies);
    const style = await prettier.resolveConfig(path.join(COMPONENTS, "schema.json"));
    return prettier.format(JSON.stringify(inferred), { ...style, parser: "json" });
}
