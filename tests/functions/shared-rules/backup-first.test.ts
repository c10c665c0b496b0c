// Whether a backup precedes a change, as the preview announces it and the gate decides it.
import assert from "node:assert/strict";

import { needsBackup } from "../../../components/etcd-cluster/resources/backup/gate";
import { Shell } from "../../support/shell/functions";

const CASES: [title: string, from: number, to: number, image: string, volumes: string, isDue: boolean][] = [
    ["a change of neither size nor image", 3, 3, "old", "", false],
    ["a scale-up", 1, 3, "old", "", false],
    ["a scale-down", 5, 3, "old", "", true],
    ["a new image", 3, 3, "new", "", true],
    ["a new image with a scale-up", 1, 3, "new", "", true],
    ["a storage migration", 3, 3, "old", "8Gi@fast", true],
    ["a first start", 0, 3, "new", "8Gi@fast", false],
];

describe("a backup", () => {
    for (const [title, from, to, image, volumes, isDue] of CASES) {
        it(`${isDue ? "precedes" : "does not precede"} ${title}`, () => {
            const desired = { replicas: to, image, volumes: volumes || undefined };
            assert.equal(needsBackup({ replicas: from, image: "old" }, desired), isDue);
            const shell = new Shell(["backup/gate"]).with({
                BACKUP_JOB: "job",
                RESULTS_NAME: "results",
                BEFORE_CHANGE: "require",
                DESIRED_REPLICAS: String(to),
                DESIRED_IMAGE: image,
                STORAGE_MIGRATION: volumes,
            });
            assert.equal(shell.succeeds(`STS_REPLICAS=${from} IMAGE=old; [ -n "$(backup_reason)" ]`), isDue);
        });
    }
});
