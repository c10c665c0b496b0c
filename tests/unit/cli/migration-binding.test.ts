// A procedure acts only on the Kubernetes cluster and the objects that it began on.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { requireSameObjects } from "../../../cli/features/migrate/chart/binding";
import type { Migration } from "../../../cli/features/migrate/chart/progress";
import { requireProviderCluster } from "../../../cli/stack/provider";
import { locateInState, type Location } from "../../../cli/stack/location";
import type { Stack } from "../../../cli/stack/stack";
import { State } from "../../../cli/stack/state";
import { Refusal } from "../../../cli/terminal/errors";
import { COMPONENT_TYPE } from "../../../components/etcd-cluster/names";

const accepts = (check: Promise<unknown>) =>
    check.then(
        () => true,
        (error) => (error instanceof Refusal ? false : Promise.reject(error)),
    );

describe("the objects of a migration", () => {
    interface Situation {
        /** The UID of each live object, by its kind. */
        live: Record<string, string>;
        replicas?: number;
        inState?: string;
        sourceUids?: string[];
    }
    const BEGAN_ON = { configmap: "state", statefulset: "set", persistentvolumeclaim: "pvc" };
    const OTHER = { configmap: "x", statefulset: "y", persistentvolumeclaim: "z" };

    function isAccepted({ live, replicas = 3, inState, sourceUids }: Situation): Promise<boolean> {
        const cluster = {
            names: { clusterState: "db-formation" },
            get: async (kind: string) => live[kind] && { metadata: { uid: live[kind] }, spec: { replicas } },
            kubectlCommand: String,
        };
        const state = { placeOf: () => ({ uid: inState }) };
        const stack = { name: "new", readState: async () => state };
        const progress = { source: { namespace: "shop", name: "etcd" }, sourceUids };
        const migration = { stack, cluster, old: cluster, progress };
        return accepts(requireSameObjects(migration as unknown as Migration));
    }
    const recorded = { inState: "state", sourceUids: ["set", "pvc"] };

    for (const [title, situation, expected] of [
        ["all are the same", { ...recorded, live: BEGAN_ON }, true],
        ["the chart's StatefulSet was recreated", { ...recorded, live: { ...BEGAN_ON, statefulset: "y" } }, true],
        ["the chart was removed", { ...recorded, live: { configmap: "state" } }, true],
        ["the new cluster was deleted", { ...recorded, live: { statefulset: "set" } }, true],
        ["an update was killed before its record", { ...recorded, inState: undefined, live: BEGAN_ON }, true],
        ["a new installation is stopped", { ...recorded, replicas: 0, live: { ...OTHER, configmap: "state" } }, true],
        ["the chart was installed again", { ...recorded, live: { ...OTHER, configmap: "state" } }, false],
        ["another cluster has the same names", { ...recorded, live: OTHER }, false],
        ["another cluster has only the chart", { ...recorded, live: { statefulset: "y" } }, false],
        ["another cluster has nothing", { ...recorded, live: {} }, false],
        ["another stack has taken the name", { ...recorded, live: { ...BEGAN_ON, configmap: "x" } }, false],
        ["the record names no objects", { inState: "state", live: BEGAN_ON }, false],
    ] as [string, Situation, boolean][]) {
        it(`are ${expected ? "accepted" : "refused"} if ${title}`, async () => {
            assert.equal(await isAccepted(situation), expected);
        });
    }
});

describe("the options of a procedure", () => {
    const { KUBECONFIG } = process.env;
    let directory: string;
    const file = (name: string) => path.join(directory, name);
    const kubeconfig = (server: string) =>
        JSON.stringify({
            clusters: ["prod", "test"].map((name) => ({ name, cluster: { server: `https://${name}.${server}` } })),
            contexts: ["prod", "test"].map((name) => ({ name, context: { cluster: name } })),
        });

    before(() => {
        directory = fs.mkdtempSync(path.join(os.tmpdir(), "kubeconfigs-"));
        Object.entries({ east: "east", copy: "east", west: "west" }).forEach(([name, server]) =>
            fs.writeFileSync(file(name), kubeconfig(server)),
        );
    });
    beforeEach(() => {
        process.env.KUBECONFIG = file("east");
    });
    after(() => {
        fs.rmSync(directory, { recursive: true });
        delete process.env.KUBECONFIG;
        Object.assign(process.env, KUBECONFIG === undefined ? {} : { KUBECONFIG });
    });

    async function check(selection: object, kubeconfig?: string) {
        return requireProviderCluster(
            { stack: { name: "new" }, provider: { context: "prod", kubeconfig } } as Location,
            selection,
        );
    }

    it("may name the provider's cluster in any way", async () => {
        for (const selection of [{}, { context: "prod" }, { kubeconfig: file("copy") }]) {
            assert.ok(await accepts(check(selection)));
        }
        assert.ok(await accepts(check({ kubeconfig: file("west") }, kubeconfig("west"))));
        assert.ok(await accepts(check({}, kubeconfig("west"))));
        assert.ok(await accepts(check({ kubeconfig: file("west") }, file("west"))));
    });

    it("are refused if they select another server with the same CA, as a second minikube profile does", async () => {
        const sharing = (server: string) =>
            kubeconfig(server).replaceAll('"server"', '"certificate-authority-data":"Y2E=","server"');
        fs.writeFileSync(file("profiles"), sharing("east"));
        process.env.KUBECONFIG = file("profiles");
        await assert.rejects(check({ context: "test" }), /test.east.*prod.east.*Omit --context/);
        assert.ok(await accepts(check({ kubeconfig: file("profiles") }, sharing("east"))));
    });

    /** Checks a stack whose last update had the `recorded` settings, and whose config has context prod and `kubeconfig`. */
    async function checkAfterUpdate(recorded: object, kubeconfig?: string) {
        const urn = (type: string, name: string) => `urn:pulumi:new::etcd::${type}::${name}`;
        const resource = (type: string, name: string, more: object) => ({ type, urn: urn(type, name), ...more });
        const provider = resource("pulumi:providers:kubernetes", "default", { id: "1", inputs: recorded });
        const component = resource(COMPONENT_TYPE, "etcd", { inputs: { name: "db", namespace: "shop" } });
        const child = resource("kubernetes:core/v1:ConfigMap", "etcd-formation", {
            parent: component.urn,
            provider: `${provider.urn}::1`,
        });
        const state = new State(JSON.stringify({ deployment: { resources: [provider, component, child] } }));
        const stack = {
            name: "new",
            project: { directory },
            withLayout: () => stack,
            readConfig: async () => ({ "kubernetes:context": "prod", "kubernetes:kubeconfig": kubeconfig }),
        } as unknown as Stack;
        return requireProviderCluster(await locateInState(stack, state, {}), {});
    }

    it("are refused until the settings in the state lead to the same cluster as the config", async () => {
        const moved = () => checkAfterUpdate({ context: "prod" }, file("west"));
        await assert.rejects(moved(), /prod.west.*refresh.*prod.east.*export KUBECONFIG=.*context prod/);
        process.env.KUBECONFIG = file("west");
        assert.ok(await accepts(moved()));
        await assert.rejects(checkAfterUpdate({}), /current context/);
        await assert.rejects(checkAfterUpdate({ context: "prod", kubeconfig: file("east") }), /Revert/);
    });

    it("are accepted if the config names the recorded cluster in another way, or the record is encrypted", async () => {
        assert.ok(await accepts(checkAfterUpdate({ context: "prod", kubeconfig: "copy" }, file("east"))));
        assert.ok(await accepts(checkAfterUpdate({ context: "prod", kubeconfig: null }, file("west"))));
    });

    it("get a command if the stack names no context", async () => {
        const location = { stack: { name: "old" }, provider: {} } as Location;
        assert.throws(
            () => requireProviderCluster(location, { context: "test" }),
            /Next: kubectl config use-context test/,
        );
    });

    it("are refused if they select another cluster, also under the same context name", async () => {
        await assert.rejects(check({ kubeconfig: file("west") }), /prod.west.*prod.east.*export KUBECONFIG=/);
        assert.ok(!(await accepts(check({ context: "test" }))));
        assert.ok(!(await accepts(check({ kubeconfig: file("east") }, kubeconfig("west")))));
    });
});
