// The limits of `clients`, and what the list of users tells the command.
import assert from "node:assert/strict";

import type * as k8s from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { registerCluster } from "../../support/unit/component";
import { validated } from "../../support/unit/validation";

type Clients = NonNullable<EtcdClusterArgs["clients"]>;

function clientsOf(count: number, rules: number, prefixLength = 30): Clients {
    const access = Array.from({ length: rules }, (_, index) => ({ prefix: `/${index}/`.padEnd(prefixLength, "x") }));
    return Object.fromEntries(Array.from({ length: count }, (_, index) => [`team-${index}`, { access }]));
}

const accepted = (clients: Clients) => validated({ clients }).clients;

async function userList(clients: Clients): Promise<{ metadata: k8s.V1ObjectMeta; data: { value: { list: string } } }> {
    const answers = { "random:index/randomString:RandomString": { result: "a1b2c3d4" } };
    const [, registered] = await registerCluster({ clients }, answers);
    return registered.find(({ name }) => name.startsWith("etcd-clients"))!.inputs as never;
}

describe("the setting clients", () => {
    it("accepts what teams bring, and the stated limits", () => {
        assert.equal(accepted(clientsOf(1, 51))[0]!.grants.length, 51);
        assert.equal(accepted(clientsOf(1, 500))[0]!.grants.length, 500);
        assert.equal(accepted(clientsOf(100, 50)).length, 100);
        assert.equal(accepted(clientsOf(250, 32)).length, 250);
    });

    it("refuses too many clients or rules, and names the limit", () => {
        assert.throws(() => accepted(clientsOf(2000, 1)), /1 problem:.*That is 2000 clients, and the limit is 250\./s);
        assert.throws(() => accepted(clientsOf(1, 501)), /clients\.team-0\.access is .* up to 500 prefixes or keys/);
    });

    it("refuses too many clients before an Output among them has resolved", () => {
        const clients = { ...clientsOf(250, 1), late: { admin: pulumi.output(true) } };
        assert.throws(() => accepted(clients), /That is 251 clients/);
    });

    it("refuses rules that would not fit in their Secret", async () => {
        const largest = clientsOf(2, 356, 512);
        const { data } = await userList(largest);
        const bytes = Buffer.from(data.value.list, "base64").length;
        assert.ok(bytes > 990_000 && bytes < 2 ** 20, `${bytes} bytes`);
        assert.throws(() => accepted(clientsOf(2, 357, 512)), /take 1002 kB, and their Secret holds 1000 kB/);
        const rotating = { ...largest, "team-0": { ...largest["team-0"], generations: [2, 1] } };
        assert.throws(() => accepted(rotating), /finish rotations/);
    });

    it("records the namespaces of the Secrets on the list of users", async () => {
        const { metadata } = await userList({ near: { admin: true }, far: { admin: true, namespace: "shop" } });
        assert.deepEqual(metadata.annotations, { "etcd-cluster/client-namespaces": '{"far":"shop"}' });
    });
});
