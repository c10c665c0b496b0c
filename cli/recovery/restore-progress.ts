/** The command's part once a restore is requested: it reports what the Job does, and steps in where the Job cannot go on. */
import { parseRestoreFailure, RESTORE_CONTAINER } from "../../backup-restore/contract";
import { isRollbackAlarm } from "../cluster/membership";
import { findPodFailure, pollJob } from "../cluster/pods";
import {
    findObstacleOf,
    findRestoreJob,
    hasBegun,
    isCompleted,
    isRefused,
    VETOED,
    type Request,
} from "../cluster/recovery-request";
import { isSafetyCopyUnsaved } from "../cluster/safety-copies";
import { findObject, readView, workEndCondition, type View } from "../cluster/view";
import { log, logOnce, printable } from "../terminal/output";
import { deleteRestoreJob, fetchRestoreProgress, fetchRestoreStatus, startRestoreJob } from "./restore-job";
import { unsavedError } from "./safety-copy";

export class RestoreProgress {
    private readonly report = logOnce();
    /** The termination message, if the Job has failed. */
    private failure?: string;
    private hasEnded = false;
    private hasRestartedJob = false;

    /** The lines of the Job's log that an earlier command has shown. */
    private shown?: Set<string>;

    constructor(
        private readonly request: Request,
        private readonly isResumed = false,
    ) {}

    /** Call it first for each view. */
    async read(view: View): Promise<void> {
        const { cluster } = view;
        const job = findRestoreJob(view, this.request);
        if (!job) {
            this.failure = undefined;
            return;
        }
        const [{ pods, obstacle }, lines] = await Promise.all([
            pollJob(cluster, cluster.names.restoreNow),
            fetchRestoreProgress(cluster),
        ]);
        const shown = (this.shown ??= new Set(this.isResumed ? lines.slice(0, -1) : []));
        const news = lines.filter((line) => !shown.has(line));
        [...(obstacle ? [`waiting: ${obstacle}`] : []), ...news].forEach(this.report);
        const end = workEndCondition(job, pods);
        this.hasEnded = end !== undefined;
        const message = pods?.length ? findPodFailure(pods.at(-1)!, RESTORE_CONTAINER) : undefined;
        this.failure = end?.type === "Failed" ? (message ?? printable(end.message ?? "the Job failed")) : undefined;
    }

    /** Why a request that has not begun never will. The Job overrides the veto in a rollback. */
    async findObstacle(view: View): Promise<string | undefined> {
        const { request, file } = this.request;
        const job = findRestoreJob(view, this.request);
        if (!job || job.spec?.suspend) {
            return `Job ${view.cluster.names.restoreNow} was ${job ? "suspended" : "deleted"}`;
        }
        if (this.hasEnded) {
            return this.failure ?? (isRefused(view, this.request) ? VETOED : undefined);
        }
        const status = file ? await fetchRestoreStatus(view.cluster, request) : undefined;
        return status?.needs === "file"
            ? "the Job's pod was replaced, and has lost the file. Run the command again"
            : undefined;
    }

    /** Deletes the Job of a withdrawn request. A pod that was killed has not resumed client writes, so this does. */
    async abandon(view: View): Promise<void> {
        const { cluster } = view;
        if (findRestoreJob(view, this.request)) {
            await deleteRestoreJob(cluster);
        }
        const current = await readView(cluster);
        const alarms = current.membership?.alarms ?? [];
        const isClaimed = hasBegun(current, this.request) || isCompleted(current, this.request);
        // etcdctl can only disarm all alarms.
        if (!isClaimed && alarms.length > 0 && alarms.every(isRollbackAlarm)) {
            log("- resuming client writes");
            await cluster.etcdctl(current.members.find(({ report }) => report?.hasQuorum)!.name, ["alarm", "disarm"]);
        }
    }

    /** A member that has begun goes on without the Job, unless it is blocked. */
    throwIfBlocked(view: View): void {
        if (this.failure && findObstacleOf(view, this.request)) {
            throw new Error(this.failure);
        }
    }

    /** Whether the restored cluster accepts the logins, and a safety backup is stored. If the Job has ended early, a new one does the rest. */
    async hasFinished(view: View): Promise<boolean> {
        const { cluster } = view;
        const { request, safety } = this.request;
        const job = findRestoreJob(view, this.request);
        const hasCheckedLogins = view.state?.["logins-recovered"] === request;
        const needsBackup = safety === "store" && isSafetyCopyUnsaved(view, this.request);
        if (hasCheckedLogins && !needsBackup) {
            return true;
        }
        if (job && !job.spec?.suspend && !this.hasEnded) {
            return false;
        }
        const template = needsBackup ? cluster.names.replayTemplate : cluster.names.restoreTemplate;
        if (this.hasRestartedJob || !findObject(view, "Job", template)) {
            const why = this.failure ? parseRestoreFailure(this.failure).text : "its Job has ended early";
            throw hasCheckedLogins
                ? unsavedError(view, this.request, why)
                : new Error(
                      `the data is restored, but the logins are not checked: ${why}. Next: ${cluster.command("doctor")}`,
                  );
        }
        this.hasRestartedJob = true;
        await startRestoreJob(view, template, { RECOVERY: request, SOURCE: "upload:0", SOURCE_USERS: "no" });
        return false;
    }
}
