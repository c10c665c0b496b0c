// The Pulumi SDK takes longer to load than most commands take to run, and one import from components/ can bring it in.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";

const PROGRAM = require.resolve("../../../cli/program");

describe("the start of etcd-cluster", function () {
    this.timeout(120_000);

    it("loads neither the Pulumi SDK nor YAML", () => {
        const script = "require(process.argv[1]); JSON.stringify(Object.keys(require.cache))";
        const args = ["--require", require.resolve("tsx/cjs"), "--print", script, PROGRAM];
        const loaded: string[] = JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8" }));
        assert.ok(loaded.includes(PROGRAM));
        const slowFile = loaded.find((file) => /node_modules.(@pulumi|yaml)\b/.test(file));
        assert.equal(slowFile, undefined);
    });
});
