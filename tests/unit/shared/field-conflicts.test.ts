// An update overwrites a field that kubectl has changed, instead of failing with a field conflict.
import assert from "node:assert/strict";

import type { V1ObjectMeta } from "@kubernetes/client-node";

import { registerCluster } from "../../support/unit/component";
import { CONFIGURATIONS } from "../../support/unit/configurations";

describe("pulumi.com/patchForce", () => {
    for (const [title, args] of Object.entries(CONFIGURATIONS)) {
        it(`is on all lasting objects but those that others add to, in the "${title}" configuration`, async () => {
            const [, registered] = await registerCluster(args);
            const lasting = registered.filter(
                ({ type }) => type.startsWith("kubernetes:") && !/:(Job|PersistentVolumeClaim)$/.test(type),
            );
            const wrong = lasting.filter(({ type, inputs, options }) => {
                const isForced = (inputs.metadata as V1ObjectMeta).annotations?.["pulumi.com/patchForce"] === "true";
                return isForced === (options.ignoreChanges.includes("data") || /:(Secret|ServiceAccount)$/.test(type));
            });
            assert.deepEqual(
                wrong.map(({ type, name }) => `${type} ${name}`),
                [],
            );
            // In a pod or PVC template, it would restart the members or replace the StatefulSet.
            assert.ok(!JSON.stringify(registered.map(({ inputs }) => inputs.spec)).includes("patchForce"));
        });
    }
});
