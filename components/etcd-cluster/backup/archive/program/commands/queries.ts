/** What `etcd-cluster` asks about the archive. It runs these in the archiver's pod, which can reach the store. */
import { once } from "events";

import { eventIn } from "../etcd/messages";
import type { KeyChange, ListedPoint, ListedWindow } from "../protocol";
import { listArchive, resolve, warningFor } from "../replay/target";
import { windowsOf } from "../replay/windows";
import { nameOf, REASONS, type Moment } from "../store/layout";
import { readRevisions } from "../store/segments";

export async function emit(value: object): Promise<void> {
    if (!process.stdout.write(`${JSON.stringify(value)}\n`)) {
        await once(process.stdout, "drain");
    }
}

export async function printWindows(): Promise<void> {
    for (const { history, from, to } of (await listArchive()).histories.flatMap(windowsOf)) {
        const listed = (moment: Moment): ListedPoint => ({ ...moment, name: nameOf(moment, history.id) });
        const { clusterId, reason } = history;
        await emit({ clusterId, from: listed(from), to: listed(to), reason: REASONS[reason] } satisfies ListedWindow);
    }
}

export async function printPoint(selector: string, clusterId: string): Promise<void> {
    const archive = await listArchive();
    const point = await resolve(archive, selector, clusterId);
    const { name, revision, time } = point;
    await emit({ name, revision, time, warning: warningFor(point) } satisfies ListedPoint);
}

/** Reads every segment of the cluster ID from that time on. */
export async function printHistory(encodedKey: string, clusterId: string, since: string): Promise<void> {
    const key = Buffer.from(encodedKey, "base64");
    const histories = (await listArchive()).histories.filter((each) => each.clusterId === clusterId);
    for (const history of histories) {
        const segments = history.segments.filter(({ time }) => time >= Number(since));
        const runs: { from: number; to: number }[] = [];
        for (const { first, last } of segments) {
            const run = runs.at(-1);
            if (run && first <= run.to + 1) {
                run.to = Math.max(run.to, last);
            } else {
                runs.push({ from: first - 1, to: last });
            }
        }
        for (const run of runs) {
            await readRevisions(history, segments, run, async ({ revision, time, events }) => {
                // Decoding every event would take several times as long.
                const candidates = events.filter((event) => time >= Number(since) && event.includes(key));
                for (const { isDelete, kv } of candidates.map(eventIn).filter((event) => event.kv.key.equals(key))) {
                    const value = isDelete ? undefined : kv.value.toString("base64");
                    await emit({
                        revision,
                        time,
                        value,
                        lease: kv.lease === "0" ? undefined : kv.lease,
                    } satisfies KeyChange);
                }
            });
        }
    }
}
