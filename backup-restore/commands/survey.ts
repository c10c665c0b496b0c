/**
 * `survey`: searches the store before a new stack's first start, for scripts/rollout/survey.sh. The finding is `empty`, `found: TEXT`
 * or `unreadable: TEXT`. This needs no login, so one container both runs the program and has the store's credentials.
 */
import { setTimeout as sleep } from "timers/promises";

import { choose, listNewestPoints } from "../choice/choose";
import { describePoint } from "../choice/origin";
import type { ListedPoint } from "../contract";
import { patch } from "../kubernetes";
import { list } from "../store/client";
import { serveStore } from "../store/server";
import { errorMessage, log, MINUTE, SECOND, variable } from "../support";

const GIBI = 2 ** 30;
/** The largest default quota, and the space that a volume needs beside two databases, as in settings/formats/database-quota.ts. */
const DEFAULT_QUOTA = 2 * GIBI;
const VOLUME_OVERHEAD = GIBI / 2;
/** A database that fills its quota would accept no write. */
const HEADROOM = 1.25;

/** Records the finding in an annotation of this pod's Job, and suspends the Job with the same write. */
export async function survey(): Promise<void> {
    serveStore();
    const finding = await searchStore();
    log(finding);
    const change = { metadata: { annotations: { "etcd-cluster/finding": finding } }, spec: { suspend: true } };
    await patch("job", variable("JOB_NAME"), change);
    process.exit(0);
}

/** Any file of a cluster counts, even if nothing can be restored from it. Only the first listing decides. */
async function searchStore(): Promise<string> {
    try {
        const files = await withinMinute(list({ directory: "", depth: 2 }));
        if (!files.some(({ path }) => /^[0-9a-f]+\/./.test(path))) {
            return "empty";
        }
    } catch (error) {
        return `unreadable: ${errorMessage(error)}`;
    }
    return `found: ${await withinMinute(describeNewest()).catch((error: unknown) => `They cannot be read: ${errorMessage(error)}`)}`;
}

async function describeNewest(): Promise<string> {
    try {
        const { listed } = await choose("backup:latest", ["none"]);
        return `The newest point is ${describePoint(listed)}${describeSettings(listed)}`;
    } catch (error) {
        const newest = (await listNewestPoints()).at(-1);
        return `A restore cannot choose by itself: ${errorMessage(error)}${newest ? describeSettings(newest) : ""}`;
    }
}

/** A sentence with the settings that fit, or nothing if the manifest does not tell. */
export function describeSettings({ etcdVersion, size }: Pick<ListedPoint, "etcdVersion" | "size">): string {
    if (etcdVersion === undefined || size === undefined) {
        return "";
    }
    const quota = HEADROOM * size > DEFAULT_QUOTA ? Math.ceil((HEADROOM * size) / GIBI) * GIBI : undefined;
    const storage = Math.ceil((2 * (quota ?? HEADROOM * size) + VOLUME_OVERHEAD) / GIBI);
    const settings = [
        `version ${etcdVersion}`,
        `storageSize ${storage}Gi`,
        quota && `quotaBackendBytes ${quota / GIBI}Gi`,
    ];
    return `. The newest data fits these settings, or higher ones: ${settings.filter(Boolean).join(", ")}`;
}

async function withinMinute<T>(work: Promise<T>): Promise<T> {
    const timeout = sleep(MINUTE).then(() => {
        throw new Error(`the store did not answer within ${MINUTE / SECOND} s`);
    });
    return Promise.race([work, timeout]);
}
