// The floor for a preview in `npm run bench -- commands`. It registers the resources of an exported stack again, with their recorded
// inputs and dependencies. It computes and checks nothing, so its time is what Pulumi needs for that state.
import * as pulumi from "@pulumi/pulumi";
import * as fs from "fs";

interface Recorded {
    urn: string;
    type: string;
    custom: boolean;
    inputs?: pulumi.Inputs;
    outputs?: pulumi.Inputs;
    parent?: string;
    provider?: string;
    dependencies?: string[];
    ignoreChanges?: string[];
    additionalSecretOutputs?: string[];
    protect?: boolean;
}

function reviveSecret(_key: string, value: Record<string, string> | null): unknown {
    const isSecret = value?.[pulumi.runtime.specialSigKey] === pulumi.runtime.specialSecretSig;
    return isSecret ? pulumi.secret(JSON.parse(value.plaintext!)) : value;
}

const exported = JSON.parse(fs.readFileSync("exported.json", "utf8"), reviveSecret);
const [stack, ...resources]: Recorded[] = exported.deployment.resources;
const registered = new Map<string | undefined, pulumi.Resource>();

for (const each of resources.filter(({ type }) => !type.startsWith("pulumi:providers:"))) {
    const { urn, type, inputs, ignoreChanges, additionalSecretOutputs, protect } = each;
    const name = urn.split("::").at(-1)!;
    const opts = {
        parent: registered.get(each.parent),
        dependsOn: each.dependencies?.map((dependency) => registered.get(dependency)!),
        // The version is in the name of the default provider.
        version: resources.find((provider) => each.provider?.startsWith(`${provider.urn}::`))?.inputs?.version,
        ignoreChanges,
        additionalSecretOutputs,
        protect,
    };
    const Kind = each.custom ? class extends pulumi.CustomResource {} : pulumi.ComponentResource;
    registered.set(urn, new Kind(type, name, inputs, opts));
}

export = stack!.outputs;
