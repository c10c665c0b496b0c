// The component uses a few undeclared parts of the Pulumi SDK. Users bring their own SDK, so both ends of its range are tested.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";

import { buildSync } from "esbuild";

import { CHECKOUT } from "../../tools/support/paths";

const PROGRAM = `
import * as pulumi from "@pulumi/pulumi";
import { isKnown, rawInput, unknownOutput } from "./components/etcd-cluster/util/sdk-internals";

void (async () => {
    await pulumi.runtime.setMocks({ call: () => ({}), newResource: ({ inputs }) => ({ id: "id", state: inputs }) }, "p", "s", true);
    const inputs = { given: "text", omitted: undefined, pending: unknownOutput() };
    const provider = new (class extends pulumi.ProviderResource {})("example", "example", inputs);
    const outputs = [pulumi.output(1), pulumi.secret(1), unknownOutput(), pulumi.output([unknownOutput()]).apply(() => 1)];
    const raw = await Promise.all([...Object.keys(inputs), "undeclared"].map((key) => rawInput(provider, key)));
    console.log(JSON.stringify([await Promise.all(outputs.map(isKnown)), raw.map((value) => typeof value)]));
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
    ]);
}
