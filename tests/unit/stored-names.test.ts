// Existing stacks, pods and alert routes depend on the names in stored-names.json. Renaming one replaces a resource, restarts the
// members, or makes a stack look like one of an older format. Add entries for new features; never change or remove one.
import assert from "node:assert/strict";

import { EtcdCluster, type EtcdClusterArgs } from "../../components";
import { CONFIGURATIONS } from "../support/unit/configurations";
import { mockEngine, settled, type Registered } from "../support/unit/mocks";
import STORED from "./stored-names.json";

const COMPONENT = "etcd:index:EtcdCluster";

/** Fixed, so that the rollout's hash does not depend on the scripts, and so that the volumes count as resized. */
const ANSWERS = {
    "kubernetes:apps/v1:StatefulSet": { metadata: { name: "infra-etcd-cluster", generation: 1 } },
    "pulumi:index:Stash etcd-storage-size": { output: "1Gi" },
};

const sortedSet = (values: string[]) => [...new Set(values)].sort();
const maskScriptsHash = (text: string) => text.replace(/-scripts-[0-9a-f]{10}\b/g, "-scripts-HASH");

/** The values of every property called `key`, at any depth. */
function findAll<T>(value: unknown, key: string): T[] {
    if (typeof value !== "object" || value === null) {
        return [];
    }
    return Object.entries(value).flatMap(([name, child]) => (name === key ? [child as T] : findAll<T>(child, key)));
}

function describeResource({ type, name, inputs }: Registered): string {
    const objectName = (inputs.metadata as { name?: string } | undefined)?.name;
    return maskScriptsHash([type, name, objectName].filter(Boolean).join(" "));
}

async function storedNames(args: EtcdClusterArgs) {
    const registered = mockEngine(ANSWERS);
    new EtcdCluster("etcd", args);
    await settled();
    const component = registered.find(({ type }) => type === COMPONENT)!;
    const inputs = registered.map((each) => each.inputs);
    const metadata = findAll(inputs, "metadata");
    const keysOf = (field: string) => sortedSet(findAll<object>(metadata, field).flatMap(Object.keys));
    const variables = findAll<{ name: string; value?: string }[]>(inputs, "env").flat();
    return {
        componentInputs: component.inputs,
        // A suffix counts the clusters of the same name in this process.
        hooks: component.options.beforeUpdate.map((hook) => hook.replace(/-\d+$/, "")),
        resources: sortedSet(registered.map(describeResource)),
        labelKeys: keysOf("labels"),
        annotationKeys: keysOf("annotations"),
        environmentVariables: sortedSet(variables.map(({ name }) => name)),
        // The storage check has this variable too, but the mocks give it no value.
        rolloutHash: variables.find(({ name, value }) => name === "TRIGGER" && value)!.value,
        alerts: sortedSet(findAll<string>(inputs, "alert")),
    };
}

const LISTS = ["resources", "labelKeys", "annotationKeys", "environmentVariables", "alerts"];

/** The names of all configurations, and those that this one adds. */
function expectedNames(configuration: string): object {
    const parts = [STORED.all, STORED[configuration as keyof typeof STORED]] as Record<string, unknown>[];
    const lists = LISTS.map((key) => [key, sortedSet(parts.flatMap((part) => (part[key] as string[]) ?? []))]);
    return Object.assign({}, ...parts, Object.fromEntries(lists));
}

describe("stored names", () => {
    for (const [name, args] of Object.entries(CONFIGURATIONS)) {
        it(`are unchanged in the "${name}" configuration`, async () => {
            const actual = await storedNames(args);
            assert.deepEqual(actual, expectedNames(name));
        });
    }

    it("include the hook that validates unresolved arguments", async () => {
        const { hooks } = await storedNames({ namespace: Promise.resolve("apps") });
        assert.deepEqual(hooks, [
            "etcd-problems",
            "etcd-frozen",
            "etcd-kubernetes-cluster",
            "etcd-history",
            "etcd-old-members",
        ]);
    });
});
