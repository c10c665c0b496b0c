// The command tells the component's children from those that a program has added with `parent`.
import assert from "node:assert/strict";

import type { Cluster } from "../../../cli/cluster/cluster";
import { refuseDependents, refuseOtherSize } from "../../../cli/stack/refusals";
import type { Stack } from "../../../cli/stack/stack";
import { State } from "../../../cli/stack/state";
import { COMPONENT_TYPE } from "../../../components/etcd-cluster/names";
import { registerCluster } from "../../support/unit/component";
import { CONFIGURATIONS } from "../../support/unit/configurations";

const PREFIX = `urn:pulumi:dev::etcd::${COMPONENT_TYPE}`;
const PVC = "kubernetes:core/v1:PersistentVolumeClaim";

function stateWith(children: { type: string; name: string; inputs?: object }[], inputs: object = { name: "db" }) {
    const component = { urn: `${PREFIX}::etcd`, type: COMPONENT_TYPE, inputs };
    const resources = children.map(({ type, name, inputs }) => ({
        urn: `${PREFIX}$${type}::${name}`,
        parent: component.urn,
        type,
        inputs,
    }));
    return new State(JSON.stringify({ deployment: { resources: [component, ...resources] } }));
}

describe("the component's own resources", () => {
    for (const [title, args] of Object.entries(CONFIGURATIONS)) {
        it(`include every child of the "${title}" configuration, also before the last one exists`, async () => {
            const [, registered] = await registerCluster(args);
            const { inputs } = registered.find(({ type }) => type === COMPONENT_TYPE)!;
            const children = registered.filter(({ type }) => type !== COMPONENT_TYPE);
            assert.deepEqual(
                children.flatMap((child) => stateWith([child], inputs).others),
                [],
            );
        });
    }

    it("exclude a child of the program whose name begins like the component's", () => {
        const labelled = (labels?: object) => ({ metadata: { name: "db-backups", labels } });
        for (const child of [
            { type: PVC, name: "etcd-backups", inputs: labelled() },
            { type: PVC, name: "etcd-backups", inputs: labelled({ app: "etcd", "k8s-app": "db" }) },
            { type: "kubernetes:helm.sh/v3:Release", name: "etcd-browser" },
            { type: "random:index/randomPassword:RandomPassword", name: "etcd-backup-key" },
            { type: "tls:index/privateKey:PrivateKey", name: "etcd-ca-of-team" },
            { type: "pulumi:index:Stash", name: "etcd-notes" },
        ]) {
            assert.equal(stateWith([child]).dependents.length, 1, child.name);
        }
    });

    it("are decrypted if their labels are secret", () => {
        const state = stateWith([{ type: PVC, name: "etcd-test", inputs: { metadata: { labels: null } } }]);
        assert.ok(state.needsSecrets);
        assert.deepEqual(state.others, []);
    });

    it("are destroyed only after a child of the program has moved out", async () => {
        const stack = { name: "dev", readState: async () => stateWith([{ type: PVC, name: "etcd-backups" }]) };
        await assert.rejects(
            refuseDependents(stack as Stack),
            /aliases: \[\{ parent[^]*--target '\*\*kubernetes:core\/v1:PersistentVolumeClaim::etcd-backups'/,
        );
    });
});

describe("the retry of a procedure's update", () => {
    const metadata = { labels: { "k8s-app": "db", "app.kubernetes.io/component": "etcd" } };
    const set = { type: "kubernetes:apps/v1:StatefulSet", name: "etcd", inputs: { metadata, spec: { replicas: 3 } } };
    const stack = { readState: async () => stateWith([set]) } as Stack;
    const clusterOf = (replicas?: number) =>
        ({
            name: "db",
            get: async () => replicas && { spec: { replicas } },
            kubectlCommand: (words: string) => `kubectl ${words}`,
        }) as unknown as Cluster;

    it("is refused after kubectl scale, but not with the recorded size or without a StatefulSet", async () => {
        await assert.rejects(refuseOtherSize(stack, clusterOf(5)), /scaled from 3 to 5[^]*--replicas=3/);
        await refuseOtherSize(stack, clusterOf(3));
        await refuseOtherSize(stack, clusterOf());
    });
});
