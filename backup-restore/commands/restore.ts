/** `restore`: carries out a restore, whatever its source and whether Pulumi or the command has started it, or finishes what an earlier pod has begun. */
import { EXIT_TERMINATED, formatRestoreFailure, type PreparedRestore } from "../contract";
import { emitJobEvent, patch, readField } from "../kubernetes";
import { awaitApproval } from "../restore/approval";
import { writeState, type State } from "../restore/cluster-state";
import { awaitOutcome, checkRoom, deliver, discard, findFinalVolume, measureData } from "../restore/deliver";
import { deleteUpload, fetchFromVolume, receiveFromCommand } from "../restore/file";
import { checkLogins, isAuthDesired, type ServingCluster } from "../restore/live";
import { prepareData } from "../restore/prepare";
import { consequence, repeatProgressAsEvents, report, RESTORED, waitFor } from "../restore/progress";
import { refuseFarOverQuota } from "../restore/quota";
import { memberUrl, parseRequest, type Request } from "../restore/request";
import { checkRollbackPossible, rollBack } from "../restore/rollback";
import { saveSafetyCopy } from "../restore/safety";
import { fetchSituation, type Situation } from "../restore/situation";
import { fetchFromStore, type Source } from "../restore/source";
import { resumeWrites } from "../restore/writes";
import { holdCouriers } from "../store/client";
import { errorMessage, Failure, log, unlessAborted, variable } from "../support";
import { runContainer } from "./container";

/** The Job replaces a pod that was killed without counting it as a failure, so the pods count themselves. */
const MAX_PODS = 4;
const POD_COUNT = "etcd-cluster/pods";

export async function restore(): Promise<void> {
    const request = parseRequest(variable("RECOVERY"), Boolean(process.env.COMMANDED));
    await runContainer("restore", (signal) => run(request, signal).catch((error: unknown) => fail(request, error)));
    // A step that was interrupted may still be running.
    process.exit();
}

/** Returns the container's termination message. */
async function run(request: Request, signal: AbortSignal): Promise<string> {
    const { state, situation } = await unlessAborted(begin(request), signal);
    if (situation) {
        const { plan, source, cluster } = await unlessAborted(prepareAndDeliver(request, situation, state), signal);
        if (cluster) {
            await rollBack(request, plan, cluster, signal);
        }
        void emitJobEvent({ type: "Warning", reason: "Restoring", message: `restoring ${source.description}` });
    } else if (state.isSettled && !request.isCommanded) {
        report("nothing to restore: the request was already completed or refused");
        // An interrupted pod of this Job may have left its directory behind.
        await discard(request);
        if (state.isCompleted) {
            consequence.text = RESTORED;
            await unlessAborted(saveSafetyCopy(request, state), signal);
        }
        return "";
    }
    return unlessAborted(finish(request), signal);
}

async function begin(request: Request): ReturnType<typeof fetchSituation> {
    report("reading the state of the cluster");
    if (!request.isCommanded) {
        repeatProgressAsEvents();
    }
    const holding = holdCouriers();
    const [pods, found] = await Promise.all([
        countPod(),
        waitFor("the cluster-state ConfigMap", () => fetchSituation(request)),
    ]);
    // A pod that was killed may have stopped the writes. They must not wait until the data is prepared again.
    if (found.situation?.servingUrl && (found.state.isRequested || pods > 1)) {
        await resumeWrites();
    }
    await holding;
    if (pods > MAX_PODS) {
        throw new Failure(
            "pod",
            `${MAX_PODS} pods of this Job were killed. If kubectl describe pod shows OOMKilled, raise resources.limits.memory`,
        );
    }
    return found;
}

/** Returns how many pods the Job has had, this one included. */
function countPod(): Promise<number> {
    return waitFor("the Job", async () => {
        const job = variable("JOB_NAME");
        const count = Number(await readField("job", job, `.metadata.annotations.${POD_COUNT}`)) + 1;
        await patch("job", job, { metadata: { annotations: { [POD_COUNT]: String(count) } } });
        return count;
    });
}

/** The member's volume gets the data only once that is tested, and its plan approved. */
async function prepareAndDeliver(
    request: Request,
    situation: Situation,
    state: State,
): Promise<{ plan: PreparedRestore; source: Source; cluster?: ServingCluster }> {
    const measuring = findFinalVolume(request);
    if (situation.servingUrl) {
        await checkRollbackPossible(request, state);
    }
    const source = await fetchSource(request, situation, async (bytes) => {
        refuseFarOverQuota(bytes);
        checkRoom(request, situation, await measuring, bytes);
    });
    const data = await prepareData(request, situation, source);
    checkRoom(request, situation, await measuring, measureData());
    const plan = await awaitApproval(request, situation, source, data);
    await deliver(request, situation);
    return { plan, source, cluster: data.cluster };
}

function fetchSource(
    request: Request,
    situation: Situation,
    checkSize: (bytes: number) => Promise<void>,
): Promise<Source> {
    const given = variable("SOURCE");
    const value = given.slice(given.indexOf(":") + 1);
    if (given.startsWith("upload:")) {
        return receiveFromCommand(Number(value), checkSize);
    }
    return given.startsWith("file:")
        ? fetchFromVolume(request, situation, value, checkSize)
        : fetchFromStore(given, situation, checkSize);
}

/** A restore ends when the applications can log in, and the data that it has replaced is safe. */
async function finish(request: Request): Promise<string> {
    const state = await awaitOutcome(request);
    await discard(request);
    if (!state.isCompleted) {
        return `the request ${request.id} was refused or superseded`;
    }
    consequence.text = RESTORED;
    await deleteUpload(request, variable("SOURCE"));
    const authRevision = await checkLogins(memberUrl(request.ordinal));
    await writeState({
        // No member has created this root. Without the record, they would refuse it after auth was turned off and on again.
        root: isAuthDesired() ? "made" : undefined,
        logins: process.env.LOGINS ?? "",
        "logins-revision": String(authRevision ?? ""),
        "logins-recovered": request.id,
    }).catch((error: unknown) => log(`cannot record the users in the cluster state: ${errorMessage(error)}`));
    await saveSafetyCopy(request, state);
    return "the data is restored, and the logins work";
}

/** Fails the Job, and with it `pulumi up`. The Job replaces a pod that was terminated. */
async function fail({ isCommanded }: Request, error: unknown): Promise<never> {
    const code = error instanceof Failure ? error.code : "internal";
    const text = errorMessage(error).replace(/\s+/g, " ").replace(/\.$/, "");
    log(`FAILED (${code}): ${text}. ${consequence.text}`);
    if (code === "stopped") {
        process.exitCode = EXIT_TERMINATED;
    } else {
        const isRestored = consequence.text.startsWith(RESTORED);
        const retry = isRestored
            ? "Run pulumi up again to finish the update. If that fails too, first run 'pulumi config rm-all recoverFrom recoverSnapshot confirmRollback && pulumi up', and then etcd-cluster doctor"
            : "Fix that or change recoverSnapshot, then run pulumi up again";
        const problem = `${isRestored ? "not finished" : "not restored"}: ${text}`;
        const message = [problem, consequence.text, ...(isCommanded ? [] : [retry])].join(". ");
        await emitJobEvent({ type: "Warning", reason: "Failed", message });
    }
    throw new Failure(code, formatRestoreFailure(text, consequence.text));
}
