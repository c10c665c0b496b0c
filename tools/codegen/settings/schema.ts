/** What programs in other languages see of the component, as the Pulumi SDK infers it from its types and comments. */
import * as path from "path";

import { Analyzer } from "@pulumi/pulumi/provider/experimental/analyzer";
import { generateSchema } from "@pulumi/pulumi/provider/experimental/schema";
import * as prettier from "prettier";

import { CHECKOUT } from "../../support/paths";

const FOLDER = path.join(CHECKOUT, "components");

/** Errors: a type that it cannot express, such as a plain union of texts. */
export async function schema(): Promise<string> {
    // eslint-disable-next-line @typescript-eslint/no-require-imports
    const manifest = require(path.join(FOLDER, "package.json")) as {
        name: string;
        version: string;
        description: string;
    };
    const { name, version, description } = manifest;
    const found = new Analyzer(FOLDER, name, manifest, new Set(["EtcdCluster"])).analyze();
    const { components, typeDefinitions, dependencies } = found;
    const inferred = generateSchema(name, version, description, components, typeDefinitions, dependencies);
    const style = await prettier.resolveConfig(path.join(FOLDER, "schema.json"));
    return prettier.format(JSON.stringify(inferred), { ...style, parser: "json" });
}
