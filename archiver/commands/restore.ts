/**
 * `restore`: takes the place of scripts/backup/fetch.sh in a restore pod. It ends in an ordinary snapshot file, which prepare.sh and
 * place.sh treat like any backup.
 */
import * as fs from "fs";
import { pipeline } from "stream/promises";
import { setTimeout as sleep } from "timers/promises";

import { listAround, type Archive } from "../contents/archive";
import { exitWithRestore, readFact, recordFact } from "../facts";
import { withPoint, type Rebuilt } from "../replay/point";
import { resolve, parseTarget, warningFor, type Point } from "../replay/target";
import { call } from "../store/client";
import { log, errorMessage, formatTime, MINUTE, variable, workPath } from "../support";

export async function restore(): Promise<void> {
    try {
        // The first request waits until the courier has started.
        await call("keys", undefined);
        recordFact("begun", "yes");
        exitWithRestore();
        while (readFact("life") === "") {
            await sleep(300);
        }
        recordFact("doing", "listing the archive");
        const [archive, point] = await resolveConfirmedPoint();
        if (hasHighRevisions(archive)) {
            recordFact("high-revisions", "yes");
        }
        const progress = (text: string) => {
            log(text);
            recordFact("doing", text);
        };
        const caveats = await withPoint(point, progress, saveSnapshot);
        recordFact("backup", [describe(point), warningFor(point) ?? [], caveats].flat().join(". "));
        recordFact("downloaded", "yes");
        recordFact("fetched", "yes");
    } catch (error) {
        recordFact("failed", `archive: ${errorMessage(error)}`);
        throw error;
    }
}

/** Whether clients may have seen revision 10^14, which decides where the revisions begin after a restore. */
export const hasHighRevisions = ({ backups, histories }: Archive): boolean =>
    [...backups, ...histories].some(({ revision }) => revision >= 1e14);

const describe = ({ name, revision, time }: Point): string =>
    `archive:${name}, revision ${revision} at ${formatTime(time).replace(".000Z", "Z")}`;

async function resolveConfirmedPoint(): Promise<[Archive, Point]> {
    const clusterId = readFact("life");
    const confirmation = readFact("confirmation");
    const [confirmed, confirmedCluster] = confirmation.split("@");
    const requested = readFact("selector") || variable("BACKUP_SELECTOR");
    // Use the confirmed point, because "latest" has advanced since the user confirmed it.
    const selector = requested === "latest" && confirmedCluster === clusterId ? confirmed! : requested;
    const archive = await listAround(parseTarget(selector), 1);
    const point = await resolve(archive, selector, clusterId, ...readFact("previous-cluster-ids").split(" "));
    const expected = `${point.name}@${clusterId}`;
    if (confirmation !== "" && confirmation !== expected) {
        throw new Error(
            `the cluster has a quorum, so a restore would discard its writes since ${describe(point)}. If you want that, run 'pulumi config set confirmRollback ${expected}'; if not, unset recoverFrom and recoverSnapshot. See docs/disaster-recovery.md, 'Roll back to an earlier backup'`,
        );
    }
    return [archive, point];
}

/** Compacts before it saves: a restore discards old revisions anyway, and with them the file might exceed the quota. */
async function saveSnapshot({ etcd, replayer, caveats }: Rebuilt): Promise<string[]> {
    await replayer.compact(replayer.revision);
    await etcd.call("Maintenance/Defragment", {}, 20 * MINUTE);
    const stream = etcd.stream("Maintenance/Snapshot");
    stream.send({});
    stream.end();
    await pipeline(
        async function* () {
            for await (const { blob } of stream) {
                yield blob;
            }
        },
        fs.createWriteStream(workPath("snapshot.db")),
    );
    return caveats;
}
