// Backups by real Jobs: on demand, and before a change that requires one.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import type { V1Pod } from "@kubernetes/client-node";

import { describeBackupProgress } from "../../../cli/features/backup/run";
import { describeResults } from "../../../cli/backups/results";
import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { seed } from "../../support/e2e/data";
import { volumeOfClaim } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

/** A store whose endpoint refuses connections. */
const AWAY = { schedule: "0 0 1 1 *", s3: { bucket: "away", secret: "keys", endpoint: "http://127.0.0.1:9" } };

/** The results that the backup pods recorded. */
async function results(stack: EtcdStack): Promise<Record<string, string>> {
    const json = await stack.kubectl("get", "configmap", `${stack.name}-backup`, "-o", "json");
    return (JSON.parse(json) as { data?: Record<string, string> }).data ?? {};
}

/** The StatefulSet's UID and generation, which a refused change must leave alone. */
const generation = (stack: EtcdStack) =>
    stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.metadata.uid} {.metadata.generation}");

describe("backups", () => {
    it("are written to a volume and verified, before a scale-down and on demand", async () => {
        await EtcdStack.with({ replicas: 2 }, async (stack) => {
            await stack.configureAll({ backup: AWAY });
            const keys = ["access-key-id", "secret-access-key"].map((key) => `--from-literal=${key}=x`);
            await stack.kubectl("create", "secret", "generic", "keys", ...keys);

            // A store that is down may have backups, so the new stack starts only without the check.
            const { text } = await stack.up();
            assert.match(text, /refused to start an empty cluster: .* cannot be read: .*connection refused/);
            await stack.configureAt("backup.check", "off");
            await stack.upped();
            await stack.unsetAt("backup.check");

            // The check fails `pulumi up`, but the cluster keeps its outputs.
            const first = await stack.up();
            assert.ok(!first.ok, first.text);
            assert.match(
                first.text,
                /backup settings do not work: cannot write to store:away\S*: .*connection refused/,
            );
            const view = await EtcdView.of(stack);
            await view.complete(2);
            await seed(view);
            assert.deepEqual(await results(stack), {});

            // While the store is unreachable, no member is removed.
            const before = [await generation(stack), await view.pods()];
            await stack.configure({ replicas: 1 });
            const held = await stack.up();
            assert.ok(!held.ok, held.text);
            assert.match(held.text, /no member was changed: .*upload: /, held.text);
            assert.deepEqual([await generation(stack), await view.pods()], before);

            // With a working store, the scale-down proceeds after a backup.
            await createBackupClaim(stack);
            await stack.unset("backup");
            await stack.configureAll({ backup: ON_VOLUME });
            const scaled = await stack.upped();
            assert.ok(!scaled.steps.some(({ op, type }) => /replace|delete/.test(op) && type.endsWith("StatefulSet")));
            await view.settled(1);
            const [id, made] = [BigInt(await view.clusterId()).toString(16), await results(stack)];
            assert.match(
                made.proven!,
                new RegExp(`^/backup/${stack.name}/${id}/[0-9]{8}T[0-9]{6}Z-[0-9]+-[0-9a-f-]{36}[.]db[.]gz$`),
            );
            assert.match(
                describeResults(made),
                /^newest verified backup: .* taken and last seen in the store \d+ (s|min) ago$/,
                "no failure is reported after the verified backup",
            );
            await keepsItsImageAfterATypo(stack);
            await leavesOtherFilesAlone(stack, () => backUpOnDemand(stack, made.proven!));
        });
    });
});

/** A version that does not exist reaches neither the members nor the CronJobs. */
async function keepsItsImageAfterATypo(stack: EtcdStack): Promise<void> {
    // kubectl's recursive search has no fixed order.
    const images = async () => (await stack.kubectl("get", "cronjobs", "-o", "jsonpath={..image}")).split(" ").sort();
    const before = await images();
    // An unreachable registry would be retried for ten minutes.
    await stack.configureAll({ version: "3.7.99", imagePullPolicy: "Never", backup: { beforeChange: "off" } });
    const { ok, text } = await stack.up();
    assert.equal(ok, false, text);
    assert.match(text, /the etcd image cannot be pulled: .*3\.7\.99/);
    assert.deepEqual(await images(), before);
}

/** Turns the volume into one that is shared with another user, who owns its root directory. */
async function leavesOtherFilesAlone(stack: EtcdStack, backUp: () => Promise<void>): Promise<void> {
    const root = await volumeOfClaim(stack, ON_VOLUME.volume);
    const other = path.join(root, "other");
    fs.writeFileSync(other, "", { mode: 0o600 });
    [root, other].forEach((file) => fs.chownSync(file, 1000, 1000));
    fs.chmodSync(root, 0o755);
    await backUp();
    const owner = (file: string) => {
        const { uid, gid, mode } = fs.statSync(file);
        return `${uid}:${gid} ${(mode & 0o7777).toString(8)}`;
    };
    assert.deepEqual([root, other].map(owner), ["1000:1000 755", "1000:1000 600"]);
}

/** Takes a backup as `etcd-cluster backup now` does. `before` is the name of the newest existing backup. */
async function backUpOnDemand(stack: EtcdStack, before: string): Promise<void> {
    await stack.kubectl("create", "job", "now", `--from=cronjob/${stack.name}-backup`);
    const said = await waitFor(
        "the backup",
        async () => {
            const json = await stack.kubectl("get", "pods", "--selector=job-name=now", "-o", "json");
            const lines = describeBackupProgress((JSON.parse(json) as { items: V1Pod[] }).items);
            return lines.find((line) => /FAILED|; proven: /.test(line));
        },
        { limit: 240, interval: 1000 },
    );
    const [, name] = /; proven: (\S+)$/.exec(said) ?? [];
    assert.ok(name && name !== before, said);
    const log = await stack.kubectl("logs", "job/now", "--all-containers");
    assert.match(log, /verified: revision \d+, hash \d+; 1 of 1 members/);
    assert.ok(!log.includes(String((await stack.outputs()).rootPassword)));
    // The kubelet takes a minute or two to update the mounted results.
    const metrics = async () => {
        const get = ["get", "pods", "--selector=app=etcd-backup-metrics", "-o", "jsonpath={.items[0].status.podIP}"];
        const text = await (await fetch(`http://${await stack.kubectl(...get)}:2381/metrics`)).text();
        return /^etcd_backup_last_success_timestamp_seconds\{.*\} [1-9]/m.test(text);
    };
    await waitFor("the metrics", metrics, { limit: 240, interval: 2000 });
    await stack.kubectl("delete", "job", "now");
}
