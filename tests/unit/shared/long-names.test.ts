// Kubernetes allows 63 characters for the name of a Job, and 52 for that of a CronJob.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { namesOf } from "../../../components/etcd-cluster/names";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { registeredObjects } from "../../support/registered-objects";

const LIMITS: Record<string, number> = { Job: 63, CronJob: 52 };
const s3 = { bucket: "backups", region: "eu-west-1", secret: "keys" };

const FEATURES: Record<string, EtcdClusterArgs> = {
    "the defaults": {},
    backups: { backup: { schedule: "@daily", recoveryWindow: "7d", s3 } },
    "a backup volume": { backup: { schedule: "@daily", volume: "backups" } },
    recoverStore: { recoverStore: { s3 } },
    imageRegistry: { imageRegistry: "mirror.example.org" },
    defragmentation: { defragmentation: "@daily" },
    replaceLostMemberAfter: { replaceLostMemberAfter: "30m" },
};

function longestName(args: EtcdClusterArgs): string {
    const names = Array.from({ length: 63 }, (_, index) => "x".repeat(index + 1));
    return names.findLast((name) => problemsOf({ ...args, name }).length === 0)!;
}

describe("the longest name that the preview accepts", () => {
    for (const [feature, args] of Object.entries(FEATURES)) {
        it(`gives valid names to the Jobs and CronJobs with ${feature}`, async () => {
            const objects = await registeredObjects({ ...args, name: longestName(args) });
            const tooLong = objects.filter(({ kind, metadata }) => metadata.name.length > (LIMITS[kind] ?? Infinity));
            assert.deepEqual(
                tooLong.map(({ metadata }) => metadata.name),
                [],
            );
        });
    }

    it("gives the Job of etcd-cluster restore a valid name of its own", () => {
        const { restoreNow, restoreTemplate, restore } = namesOf(longestName({}));
        assert.ok(restoreNow.length <= LIMITS.Job!);
        assert.equal(new Set([restoreNow, restoreTemplate, restore]).size, 3);
    });
});
