// The component uses a few undeclared parts of the Pulumi SDK. Users bring their own SDK, so both ends of its range are tested.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";

import { buildSync } from "esbuild";

import { CHECKOUT } from "../../tools/support/paths";

const PROGRAM = `
import * as pulumi from "@pulumi/pulumi";
import { dependencyOn, isKnown, rawInput, unknownOutput } from "./components/etcd-cluster/util/sdk-internals";

void (async () => {
    const order = [];
    const newResource = async ({ name, inputs }) => {
        await new Promise((resolve) => setTimeout(resolve, name === "slow" ? 200 : 0));
        order.push(name);
        return { id: "id", state: inputs };
    };
    await pulumi.runtime.setMocks({ call: () => ({}), newResource }, "p", "s", true);
    const Custom = class extends pulumi.CustomResource {};
    const value = dependencyOn(new Custom("a:b:C", "slow")).apply(() => order.push("value"));
    await new Promise((resolve) => new Custom("a:b:C", "user", { value }).urn.apply(resolve));
    const inputs = { given: "text", omitted: undefined, pending: unknownOutput() };
    const provider = new (class extends pulumi.ProviderResource {})("example", "example", inputs);
    const outputs = [pulumi.output(1), pulumi.secret(1), unknownOutput(), pulumi.output([unknownOutput()]).apply(() => 1)];
    const raw = await Promise.all([...Object.keys(inputs), "undeclared"].map((key) => rawInput(provider, key)));
    console.log(JSON.stringify([await Promise.all(outputs.map(isKnown)), raw.map((value) => typeof value), order.filter((name) => name !== "example")]));
})();`;

/** Runs util/sdk-internals.ts with the SDK that is installed in `project`. */
export function assertSdkInternalsWork(project: string): void {
    const stdin = { contents: PROGRAM, resolveDir: CHECKOUT, loader: "ts" as const };
    const [bundle] = buildSync({
        stdin,
        packages: "external",
        bundle: true,
        platform: "node",
        write: false,
    }).outputFiles;
    const printed = execFileSync(process.execPath, { cwd: project, input: bundle!.text, encoding: "utf8" });
    assert.deepEqual(JSON.parse(printed), [
        [true, true, false, false],
        ["string", "undefined", "object", "undefined"],
        ["value", "slow", "user"],
    ]);
}
