// What the command prints while it follows a restore.
import assert from "node:assert/strict";
import { mock } from "node:test";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { REQUEST } from "../../../cli/cluster/recovery-request";
import { awaitView } from "../../../cli/cluster/wait";
import { RestoreProgress } from "../../../cli/recovery/restore-progress";
import { member, view } from "../../support/unit/cli-view";

const RESTORE = { request: "0 n backup-n.db", purpose: "restore backup:b" };

async function printedBy(work: () => Promise<unknown>): Promise<string[]> {
    const lines: string[] = [];
    mock.method(process.stderr, "write", (text: string) => lines.push(text.trim()));
    await work().finally(() => mock.restoreAll());
    return lines;
}

describe("the progress of a restore", () => {
    const steps: string[] = [];
    const run = async ([verb]: string[]) => {
        const log = steps.map((step) => `2027-01-01T00:00:00Z place: ${step}\n`).join("");
        return { status: 0, stdout: verb === "logs" ? log : '{"items":[]}', stderr: "" };
    };
    const cluster = new Cluster("db", "infra", { run } as unknown as Kubectl);

    it("does not show the fence that every other member passes through", async () => {
        const status =
            "HELD: ConfigMap db-formation says that (0 n backup-n.db, cluster )\nreason-code: held-generation";
        const fenced = view([member(1, { status, hasQuorum: false })]);
        let reads = 0;
        const lines = await printedBy(() =>
            awaitView(
                cluster,
                "it",
                () => reads++ > 0,
                async () => fenced,
            ),
        );
        assert.deepEqual(lines, ["db-1: waiting for an earlier step"]);
    });

    it("begins with the current step when a command continues an earlier one", async () => {
        const job = { kind: "Job", metadata: { name: "db-restore-now", annotations: { [REQUEST]: RESTORE.request } } };
        const reading = view([member(0)], { cluster, objects: [job] });
        const progress = new RestoreProgress(RESTORE, true);
        const lines = await printedBy(async () => {
            steps.push("copying", "stopping client writes");
            await progress.read(reading);
            steps.push("starting");
            await progress.read(reading);
        });
        assert.deepEqual(lines, ["stopping client writes", "starting"]);
    });
});
