// The settings that the survey of the store suggests, against the component's own rules.
import assert from "node:assert/strict";

import { describeSettings } from "../../../backup-restore/commands/survey";
import { defaultQuota, volumeSizeFor } from "../../../components/etcd-cluster/settings/formats/database-quota";

const GIBI = 2 ** 30;

describe("the settings that fit a backup", () => {
    it("give a quota above its size, on a volume that holds that quota", () => {
        for (const size of [20_480, 0.2 * GIBI, 0.21 * GIBI, GIBI, 1.6 * GIBI, 1.7 * GIBI, 2 * GIBI, 7.9 * GIBI]) {
            const text = describeSettings({ etcdVersion: "3.5.37", size });
            const [, storage, given] = /version 3.5.37, storageSize (\d+)Gi(?:, quotaBackendBytes (\d+)Gi)?$/.exec(
                text,
            )!;
            const quota = given ? Number(given) * GIBI : defaultQuota(Number(storage) * GIBI);
            assert.ok(quota >= 1.25 * size, text);
            assert.ok(volumeSizeFor(quota) <= Number(storage) * GIBI, text);
        }
    });

    it("are not guessed for a manifest that lacks them", () => {
        assert.equal(describeSettings({ size: 1 }), "");
        assert.equal(describeSettings({ etcdVersion: "3.6.18" }), "");
    });
});
