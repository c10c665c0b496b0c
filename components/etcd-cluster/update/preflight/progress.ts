/** Shows in `pulumi up` how far a Job is. The provider shows only a Job's warnings, and progress is none. */
import type { V1Job } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout as sleep } from "timers/promises";

import type { Context } from "../../resources/shared/context";
import { resourceHook } from "../../util/hooks";
import { listEvents, tryRequest, type ApiServer } from "../api/api-server";
import { connectTo } from "../api/connect";
import { withHooks, type Extension } from "../engine/extension";
import { ownManifest } from "../engine/own-objects";

/** The reason of the event in which scripts/rollout/rollout.sh counts the members. */
const COUNT = "Count";
const POLL_MS = 2000;
/** A process that uses the Automation API outlives the update, and must not poll a deleted Job forever. */
const MAX_FAILED_READS = 30;

/** `context` is available once the component has been constructed. */
export function progress(name: string, context: () => Context): Extension {
    let shown: string | undefined;
    /** Returns the Job, unless it cannot be read. */
    const show = async (api: ApiServer, { metadata }: V1Job): Promise<V1Job | undefined> => {
        const place = { name: metadata!.name!, namespace: metadata!.namespace! };
        const job = await tryRequest(api.batch.readNamespacedJob(place));
        const events = job && (await tryRequest(listEvents(api, job)));
        // An evicted pod leaves its event, so the newest one counts.
        const count = (events ?? [])
            .filter(({ reason }) => reason === COUNT)
            .sort((a, b) => Number(a.lastTimestamp) - Number(b.lastTimestamp))
            .at(-1)?.message;
        if (count !== undefined && count !== shown) {
            shown = count;
            // A message about the Job would wait until the Job has ended.
            await pulumi.log.info(count, context().parent, undefined, true);
        }
        return job;
    };
    const follow = async (api: ApiServer, manifest: V1Job): Promise<void> => {
        for (let failedReads = 0; failedReads < MAX_FAILED_READS;) {
            await sleep(POLL_MS, undefined, { ref: false });
            const job = await show(api, manifest);
            if (job?.status?.conditions?.length) {
                return;
            }
            failedReads = job ? 0 : failedReads + 1;
        }
    };
    const hook = (role: string, run: (api: ApiServer, manifest: V1Job) => unknown): pulumi.ResourceHook =>
        resourceHook(
            `${name}-${role}`,
            async (args) => {
                const manifest = await ownManifest<V1Job>(context(), args);
                const api = await connectTo(context().parent);
                if (api && manifest) {
                    await run(api, manifest);
                }
            },
            false,
        );
    const hooks = {
        beforeCreate: [hook("progress", (api, manifest) => void tryRequest(follow(api, manifest)))],
        afterCreate: [hook("last-progress", show)],
    };
    return {
        forChild: ({ type, name: child, opts }) =>
            type.endsWith(":Job") && child === `${name}-rollout` ? withHooks(opts, hooks) : opts,
    };
}
