/** `restore`: the source of a restore pod. It leaves an ordinary snapshot file, whether it downloads a backup or replays a point. */
import * as fs from "fs";
import { pipeline } from "stream/promises";
import { setTimeout as sleep } from "timers/promises";

import type { Backup } from "../catalogue/names";
import { choose, findNewerPoint, type Choice } from "../choice/choose";
import { offeringPreceding } from "../choice/damage";
import { describePoint } from "../choice/origin";
import type { Archive } from "../contents/archive";
import { checkHash, withDownload } from "../contents/base";
import { fetchManifest } from "../contents/usable";
import { exitWhenEnded, readFact, recordFact } from "../facts";
import { withPoint, type Rebuilt } from "../replay/point";
import { NotRestorable } from "../replay/target";
import { availableStores, call, inStore, reportWaits } from "../store/client";
import { StoreError } from "../store/wire";
import { log, errorMessage, MINUTE, variable, workPath } from "../support";

export async function restore(): Promise<void> {
    try {
        exitWhenEnded();
        for (const store of availableStores()) {
            // The first request waits until the courier has started.
            await inStore(store, () => call("keys", undefined));
        }
        recordFact("begun", "yes");
        while (readFact("life") === "") {
            await sleep(300);
        }
        reportWaits(progress);
        const choice = await chooseAndRecord();
        await inStore(choice.store, () => offeringPreceding(choice, () => fetchSnapshot(choice)));
        recordFact("fetched", "yes");
    } catch (error) {
        recordFact("failed", `${causeOf(error)}: ${errorMessage(error)}`);
        throw error;
    }
}

/** The command takes `store` for a fault that may pass, and any other cause for a refusal. */
function causeOf(error: unknown): string {
    if (error instanceof StoreError) {
        return ["key", "room"].includes(error.code) ? error.code : "store";
    }
    return error instanceof NotRestorable ? "choice" : "archive";
}

function progress(text: string): void {
    log(text);
    recordFact("doing", text);
}

async function chooseAndRecord(): Promise<Choice> {
    const clusterId = readFact("life");
    const confirmed = readFact("selector").replace(/^(backup|archive):/, "");
    const source = confirmed ? `backup:${confirmed}` : variable("SOURCE");
    progress(`looking for ${source} in the store`);
    const choice = await choose(source, [clusterId, ...(readFact("previous-cluster-ids").match(/\S+/g) ?? [])]);
    const { listed, archive } = choice;
    const newer = clusterId === "none" || choice.store === "source" ? await findNewerPoint(choice) : undefined;
    if (newer) {
        recordFact("newer", `${newer.name} ${newer.clusterId}`);
    }
    if (hasHighRevisions(archive) || (newer?.revision ?? 0) >= HIGH_REVISION) {
        recordFact("high-revisions", "yes");
    }
    if (listed.kind === "backup" && listed.size !== undefined) {
        recordFact("size", String(listed.size));
    }
    recordFact("backup", describePoint(listed));
    recordFact("source", JSON.stringify(listed));
    recordFact("name", listed.name);
    return choice;
}

const HIGH_REVISION = 1e14;

/** Whether clients may have seen revision 10^14, which decides where the revisions begin after a restore. */
export const hasHighRevisions = ({ backups, histories }: Archive): boolean =>
    [...backups, ...histories].some(({ revision }) => revision >= HIGH_REVISION);

async function fetchSnapshot({ found, listed }: Choice): Promise<void> {
    if (!("history" in found)) {
        return download(found);
    }
    const caveats = await withPoint(found, progress, saveSnapshot);
    const warning = [listed.warning ?? [], caveats].flat().join(". ") || undefined;
    recordFact("backup", describePoint({ ...listed, warning }));
    recordFact("source", JSON.stringify({ ...listed, warning }));
    recordFact("size", String(fs.statSync(workPath("snapshot.db")).size));
    recordFact("revision", String(found.revision));
    recordFact("downloaded", "yes");
}

/** prepare.sh restores the file while it is hashed. */
function download(backup: Backup): Promise<void> {
    progress(`downloading backup ${backup.name} (${backup.sizes[1]!} bytes)`);
    return withDownload(backup, async (file) => {
        fs.renameSync(file, workPath("snapshot.db"));
        const { revision } = (await fetchManifest(backup))!;
        if (Number.isSafeInteger(revision)) {
            recordFact("revision", String(revision));
        }
        recordFact("downloaded", "yes");
        await checkHash(backup, workPath("snapshot.db"));
    });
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
