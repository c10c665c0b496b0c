// The checklist's items on the two ConfigMaps that Pulumi never updates.
import assert from "node:assert/strict";

import type { V1ObjectMeta } from "@kubernetes/client-node";

import { readOpenItems } from "../../../cli/features/doctor/checklist";
import { cluster, member, view } from "../../support/unit/cli-view";

const COMMON = { labels: { team: "storage" }, annotations: { owner: "Storage team", "pulumi.com/patchForce": "true" } };

async function itemsFor(maps: Record<string, V1ObjectMeta>): Promise<string[]> {
    const request = { ...COMMON, annotations: { ...COMMON.annotations, "of-another-tool": "x" } };
    const objects = Object.entries({ "db-recovery": request, ...maps }).map(([name, metadata]) => ({
        kind: "ConfigMap",
        metadata: { name, ...metadata },
    }));
    const withoutPolicy = Object.assign(Object.create(cluster), { get: async () => undefined });
    const reading = view([member(0)], { objects, cluster: withoutPolicy });
    reading.statefulSet!.metadata = COMMON;
    return (await readOpenItems(reading)).filter((item) => item.includes("ConfigMap"));
}

describe("a new common label or annotation", () => {
    it("is on the checklist with its command, for each ConfigMap that lacks it or has the old value", async () => {
        const items = await itemsFor({ "db-formation": {}, "db-backup": { ...COMMON, annotations: { owner: "old" } } });
        assert.deepEqual(
            items.map((item) => item.split(": ")[1]),
            [
                "label --overwrite configmap db-formation team=storage",
                "annotate --overwrite configmap db-formation 'owner=Storage team'",
                "annotate --overwrite configmap db-backup 'owner=Storage team'",
            ].map((words) => cluster.kubectlCommand(words)),
        );
    });

    it("is not mentioned for a ConfigMap that has it, or that does not exist", async () => {
        assert.deepEqual(await itemsFor({ "db-formation": { ...COMMON, annotations: { owner: "Storage team" } } }), []);
    });
});
