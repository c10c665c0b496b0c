/**
 * `restore`: takes the place of scripts/backup/fetch.sh in a restore pod. It ends in an ordinary snapshot file, which prepare.sh and
 * place.sh treat like any backup. The containers communicate as scripts/backup/lib/facts.sh describes.
 */
import * as fs from "fs";
import { pipeline } from "stream/promises";
import { setTimeout as sleep } from "timers/promises";

import { withPoint, type Rebuilt } from "../replay/point";
import { listArchive, resolve, warningFor, type Archive, type Point } from "../replay/target";
import { tell } from "../store/client";
import { log, messageOf, MINUTE, variable, workPath } from "../support";

function fact(key: string): string {
    const lines = fs.readFileSync(workPath("facts"), "utf8").split("\n");
    return (
        lines
            .filter((line) => line.startsWith(`${key} `))
            .at(-1)
            ?.slice(key.length + 1) ?? ""
    );
}

const record = (key: string, value: string): void =>
    fs.appendFileSync(workPath("facts"), `${key} ${value.replace(/\s/g, " ")}\n`);

export async function restore(): Promise<void> {
    try {
        await tell("");
        record("begun", "yes");
        setInterval(() => fact("ended") === "" || process.exit(0), 300).unref();
        while (fact("life") === "") {
            await sleep(300);
        }
        record("doing", "listing the archive");
        const archive = await listArchive();
        const point = await confirmedPoint(archive);
        if ([...archive.backups, ...archive.histories].some(({ revision }) => revision >= 1e14)) {
            record("high-revisions", "yes");
        }
        const progress = (text: string) => (log(text), record("doing", text));
        const caveats = await withPoint(point, progress, saveSnapshot);
        record("backup", [describe(point), warningFor(point) ?? [], caveats].flat().join(". "));
        record("downloaded", "yes");
        record("fetched", "yes");
    } catch (error) {
        record("failed", `archive: ${messageOf(error)}`);
        throw error;
    }
}

const describe = ({ name, revision, time }: Point): string =>
    `archive:${name}, revision ${revision} at ${new Date(time).toISOString()}`;

async function confirmedPoint(archive: Archive): Promise<Point> {
    const [clusterId, confirmation] = [fact("life"), fact("confirmation")];
    const [confirmed, confirmedCluster] = confirmation.split("@");
    const asked = fact("selector") || variable("BACKUP_SELECTOR");
    // The latest write has moved on since the user confirmed it.
    const selector = asked === "latest" && confirmedCluster === clusterId ? confirmed! : asked;
    const point = await resolve(archive, selector, clusterId);
    const expected = `${point.name}@${clusterId}`;
    if (confirmation !== "" && confirmation !== expected) {
        throw new Error(
            `the cluster has a quorum, so a restore would discard its writes since ${describe(point)}. If you want that, run 'pulumi config set confirmRollback ${expected}'; if not, unset recoverFrom and recoverSnapshot. See docs/disaster-recovery.md, 'Roll back to an earlier backup'`,
        );
    }
    return point;
}

/** A restore discards the old revisions anyway, and with them the file might exceed the quota. */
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
