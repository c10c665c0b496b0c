// npm installs the package on any Node.js, so the component and the command check the version themselves.
import assert from "node:assert/strict";

import { createProgram } from "../../../cli/program";
import { EtcdCluster } from "../../../components";
import { engines } from "../../../package.json";
import { mockEngine, settled } from "../../support/unit/mocks";

const OLDEST = Number(engines.node.replace(">=", ""));
const REFUSAL = new RegExp(`needs Node.js ${OLDEST} or later, but this is ${OLDEST - 1}.9.0. Install it`);

describe("a Node.js that is older than package.json allows", () => {
    const { node } = process.versions;
    beforeEach(() => Object.defineProperty(process.versions, "node", { value: `${OLDEST - 1}.9.0` }));
    afterEach(() => Object.defineProperty(process.versions, "node", { value: node }));

    it("stops the component before it registers anything", async () => {
        const registered = mockEngine();
        assert.throws(() => new EtcdCluster("etcd"), REFUSAL);
        await settled();
        assert.deepEqual(registered, []);
    });

    it("stops the command", async () => {
        await assert.rejects(createProgram().parseAsync(["completion", "bash"], { from: "user" }), REFUSAL);
    });
});
