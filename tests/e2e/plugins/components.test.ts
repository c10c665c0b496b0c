// Tests components/ as a component provider. The real engine starts it through the language host, and the program
// creates the component by its type token, as programs in other languages do. These tests only run previews; the tests
// of examples/ cover deployment to a cluster.
import assert from "node:assert/strict";
import * as path from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { TestStack } from "../../support/e2e/engine";

const FOLDER = path.resolve(__dirname, "../../../components");

/** Registers a remote component, as the SDKs for other languages do. */
class Remote extends pulumi.ComponentResource {
    declare readonly endpoint: pulumi.Output<string>;

    constructor(args: pulumi.Inputs) {
        super("etcd-cluster:index:EtcdCluster", "etcd", { ...args, endpoint: undefined }, {}, true);
    }
}

describe("the component as a provider", function () {
    this.timeout(900_000);
    const wanted: { args: pulumi.Inputs } = { args: {} };
    let stack: TestStack;
    let endpoint: string | undefined;

    before(async () => {
        const program = () => void new Remote(wanted.args).endpoint.apply((url) => (endpoint = url));
        stack = await TestStack.create(program, { packages: { "etcd-cluster": FOLDER } });
    });
    after(() => stack.remove());

    it("previews the component with its child resources and returns its outputs", async () => {
        wanted.args = { name: "db", replicas: 3, clients: { orders: { access: [{ prefix: "/orders/" }] } } };
        const preview = await stack.preview();
        assert.ok(preview.ok, preview.text);
        assert.equal(endpoint, "https://db-client.default.svc.cluster.local:2379");
        const made = preview.steps.map(({ type }) => type.split("$").pop());
        for (const type of [
            "etcd:index:EtcdCluster",
            "kubernetes:apps/v1:StatefulSet",
            "random:index/randomPassword:RandomPassword",
        ]) {
            assert.ok(made.includes(type), `${type} is not among ${made.join()}`);
        }
    });

    it("reports all invalid arguments at once", async () => {
        wanted.args = { replicas: 0, storageSize: "big" };
        const preview = await stack.preview();
        assert.ok(!preview.ok);
        assert.match(preview.text, /2 problems(.|\n)*replicas(.|\n)*storageSize/);
    });
});
