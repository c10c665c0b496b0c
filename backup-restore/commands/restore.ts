/** `restore`: the source of a restore pod. It leaves an ordinary snapshot file, whether it downloads a backup or replays a point. */
import * as fs from "fs";

import { receiveSnapshot, SNAPSHOT_WRITING } from "../../etcd-client/snapshot-stream";
import { byAge, type Backup } from "../catalogue/names";
import { choose, listNewestPoints, type Choice } from "../choice/choose";
import { offeringPreceding } from "../choice/damage";
import { describePoint } from "../choice/origin";
import { checkHash, withDownload } from "../contents/base";
import { fetchManifest } from "../contents/usable";
import type { ListedPoint } from "../contract";
import { readEtcdVersion } from "../etcd/temporary";
import { awaitFact, exitWhenEnded, readFact, recordFact } from "../facts";
import { withPoint, type Rebuilt } from "../replay/point";
import { NotRestorable } from "../replay/target";
import { availableStores, call, inStore, reportWaits } from "../store/client";
import { Failure, log, errorMessage, MINUTE, variable, workPath } from "../support";
import { serveSafetyBackup } from "./safety";

/** Whether clients may have seen this revision decides where the revisions begin after a restore. */
const HIGH_REVISION = 1e14;

export async function restore(): Promise<void> {
    try {
        exitWhenEnded();
        for (const store of availableStores()) {
            // The first request waits until the courier has started.
            await inStore(store, () => call("keys", undefined));
        }
        recordFact("begun", "yes");
        // A pod that only finishes an earlier one's safety backup gets no `life`. place.sh receives a file by itself.
        await awaitFact(() => readFact("life") !== "" || readFact("safety-step") !== "");
        if (readFact("life") && /^(backup|archive):/.test(variable("SOURCE"))) {
            await fetchSource();
        }
        if (process.env.SAFETY_STORE) {
            await serveSafetyBackup();
        }
    } catch (error) {
        recordFact("failed", `${causeOf(error)}: ${errorMessage(error)}`);
        throw error;
    }
}

async function fetchSource(): Promise<void> {
    reportWaits(progress);
    const choice = await chooseAndRecord();
    await inStore(choice.store, () => offeringPreceding(choice, () => fetchSnapshot(choice)));
    recordFact("fetched", "yes");
}

/** The command takes `store` for a fault that may pass, and any other cause for a refusal. */
function causeOf(error: unknown): string {
    if (error instanceof Failure) {
        return ["key", "room"].includes(error.code) ? error.code : "store";
    }
    return error instanceof NotRestorable ? "choice" : "archive";
}

function progress(text: string): void {
    log(text);
    recordFact("doing", text);
}

/** Chooses the source, and tells place.sh what it is. */
export async function chooseAndRecord(): Promise<Choice> {
    const clusterId = readFact("life");
    const confirmed = readFact("selector").replace(/^(backup|archive):/, "");
    const source = confirmed ? `backup:${confirmed}` : variable("SOURCE");
    progress(`looking for ${source} in the store`);
    const clusterIds = [clusterId, ...(readFact("previous-cluster-ids").match(/\S+/g) ?? [])];
    const choice = await choose(source, clusterIds, { isServing: readFact("serving") !== "" });
    const { listed, archive, store } = choice;
    // A leftover request must not replace a history that the stack has written since.
    const mayReplaceHistory =
        store === "source" ? availableStores().includes("own") : clusterId === "none" && !source.endsWith(":latest");
    const own = mayReplaceHistory ? await listNewestPoints() : [];
    const newer = own.filter((point) => point.clusterId !== listed.clusterId && byAge(point, listed) > 0).at(-1);
    if (newer) {
        recordFact("newer", `${newer.name} ${newer.clusterId}`);
    }
    if ([...archive.backups, ...archive.histories, ...own].some(({ revision }) => revision >= HIGH_REVISION)) {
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

/** prepare.sh checks the version of any source, but the temporary etcd of a replay would crash on a newer base before that. */
function refuseNewerBase({ name, etcdVersion = "" }: ListedPoint): void {
    const own = readEtcdVersion();
    const minorOf = (version: string) => Number(version.split(".")[1]);
    if (minorOf(etcdVersion) > minorOf(own)) {
        throw new NotRestorable(
            `archive:${name} was taken from etcd ${etcdVersion}, and etcd ${own} cannot open it. Set version to ${etcdVersion}, or choose an older source`,
        );
    }
}

async function fetchSnapshot({ found, listed }: Choice): Promise<void> {
    if (!("history" in found)) {
        return download(found);
    }
    refuseNewerBase(listed);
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
    progress(`downloading backup ${backup.name}`);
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
    await receiveSnapshot(etcd, fs.createWriteStream(workPath("snapshot.db"), SNAPSHOT_WRITING));
    return caveats;
}
