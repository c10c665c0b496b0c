// Where the revisions begin after a restore: below 10^14, unless a client may have seen that many.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Backup, Store } from "../support/shell/backup";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";

const HIGH = 1e14;

describe("the revisions after a restore", () => {
    it("stay low in a low cluster, and never go back once they are high", async () => {
        const store = await Store.start(path.join(environment().root, "store-revisions"));
        await Cluster.with({ replicas: 1, env: { VETO_SECONDS: "2" } }, async (cluster) => {
            const pod = cluster.pod(0);
            const seen: number[] = [];
            const write = async () => {
                await cluster.allReady();
                seen.push(JSON.parse(await cluster.etcdctl(pod, ["put", "a", "1", "-w", "json"])).header.revision);
            };
            /** Loses the disk, and restores the file, or the backup as the Job does if a listing shows high revisions. */
            const restore = async (source: string, isMarked = false) => {
                const file = `backup-n${seen.length}.db`;
                const request = `0 n${seen.length} ${file}`;
                await pod.vanish();
                pod.wipeData();
                await cluster.createPods();
                await cluster.saysUnready(pod, /WAITING to join/);
                await cluster.ask(request);
                if (isMarked) {
                    const fetched = await Backup.fetch(cluster, store, path.basename(source));
                    await fetched.restore.prepareAndPlace(request, true);
                } else {
                    fs.copyFileSync(source, pod.path(`data/${file}.part`));
                    fs.renameSync(pod.path(`data/${file}.part`), pod.path(`data/${file}`));
                }
                await write();
            };
            const backUp = async () => {
                const { name } = await Backup.take(cluster, store);
                const { file, verdict, source } = await Backup.fetch(cluster, store, name);
                assert.ok(file, verdict);
                fs.copyFileSync(file, path.join(cluster.folder, name));
                return [path.join(cluster.folder, name), source!.hasHighRevisions] as const;
            };
            await cluster.createPods();
            await write();
            const [low, isLowMarked] = await backUp();
            await restore(low);
            await restore(low);
            await restore(low, true);
            const [high, isHighMarked] = await backUp();
            for (const source of [low, high, high]) {
                await restore(source);
            }
            assert.deepEqual([isLowMarked, isHighMarked], [false, true]);
            assert.deepEqual(
                seen.map((revision) => revision >= HIGH),
                [false, false, false, true, true, true, true],
            );
            assert.ok(
                seen.slice(1).every((revision, index) => revision > seen[index]!),
                seen.join(),
            );
        }).finally(() => store.stop());
    });
});
