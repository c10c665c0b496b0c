// The CronJob that replaces a lost member. tests/functions/replace.test.ts has its decisions.
import assert from "node:assert/strict";

import type { V1CronJobSpec } from "@kubernetes/client-node";

import { EtcdCluster } from "../../../components";
import { mockEngine, settled } from "../../support/unit/mocks";

describe("the CronJob for lost members", () => {
    it("runs often enough for its delay, and lets each run outlast the lock of a holder that was killed", async () => {
        for (const [delay, minutes] of Object.entries({ "1m": 2, "15m": 3, "7d": 5 })) {
            const registered = mockEngine();
            new EtcdCluster("etcd", { replaceLostMemberAfter: delay });
            await settled();
            const { spec } = registered.find(({ type }) => type.endsWith(":CronJob"))!.inputs as {
                spec: V1CronJobSpec;
            };
            assert.deepEqual([spec.schedule, spec.concurrencyPolicy], [`*/${minutes} * * * *`, "Replace"]);
        }
    });
});
