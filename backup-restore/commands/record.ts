/** `record`: the archiver. It records the cluster's writes, takes bases, verifies, applies retention, and serves its state. */
import * as fs from "fs";
import * as http from "http";
import { setTimeout as sleep } from "timers/promises";

import { REASONS } from "../catalogue/histories";
import { listOutline } from "../contents/archive";
import { pruneHourCache } from "../contents/outline";
import { BrokenSegment, Damage } from "../contents/segments";
import type { ArchiveStatus } from "../contract";
import { Audit, StoreLoss } from "../record/audit";
import { Bases } from "../record/bases";
import { formatMetrics } from "../record/metrics";
import { Recorder } from "../record/recorder";
import { applyRetention } from "../record/retention";
import { Verifier, WrongLease } from "../record/verifier";
import type { Writer } from "../record/writer";
import { LeaseExpired } from "../replay/replayer";
import { call } from "../store/client";
import { HOUR, log, MINUTE, SECOND, statusPort, Timer, LastError, variable, workPath } from "../support";

/** A new pod replaces the old one only once it has caught up, and its store has a base. */
const READY_LAG_SECONDS = 30;
/** How long the last uploads may take after SIGTERM. It must fit into the pod's termination grace period. */
const FLUSH_TIMEOUT = 20 * SECOND;

export function record(): void {
    // The work directory may hold files from before a container restart.
    fs.rmSync(workPath("archiver"), { recursive: true, force: true, maxRetries: 3 });
    fs.mkdirSync(workPath("archiver"), { recursive: true });
    const startedAt = Date.now();
    const verifySeconds = Number(variable("VERIFY_SECONDS"));
    const recorder = new Recorder();
    const bases = new Bases();
    const { backlog, outbox } = recorder;
    recorder.start();
    const window = Number(variable("WINDOW_SECONDS")) * SECOND;
    const audit = new Audit(outbox, window, verifySeconds * SECOND);
    const verifier = new Verifier((segment) => audit.recordSize(segment));
    const verify = verificationTask(recorder, bases, verifier, audit);
    const mayDelete = variable("RETENTION") === "job";
    const hasBase = (writer: Writer) => bases.belongsTo(writer);
    const canUpload = () => outbox.lastError.text === undefined;
    const isProtecting = (writer: Writer) => hasBase(writer) && canUpload();
    const isUpToDate = (writer: Writer) => isProtecting(writer) && !outbox.hasPostponed;
    const isSettled = (writer: Writer) => isUpToDate(writer) && backlog.holes.length === 0;
    const canFillHole = (writer: Writer) => isUpToDate(writer) && backlog.holes.length > 0;
    const lastErrors = [
        recorder.lastError,
        outbox.lastError,
        recorder.lastLoginsError,
        repeat(recorder, "take a base", SECOND, canUpload, async (writer) => {
            await bases.takeIfNeeded(writer, verifier.rate);
            const { skippedSince: since, writer: current } = recorder;
            recorder.skippedSince = since && !hasBase(current!) ? Math.max(since, bases.newest?.time ?? 0) : undefined;
        }),
        repeat(recorder, "verify the archive", verifySeconds * SECOND, isProtecting, verify),
        repeat(recorder, "check the older files", verifySeconds * SECOND, isSettled, async ({ history }) => {
            for (const missing of await audit.checkOlder(history)) {
                await backlog.addMissing(missing);
            }
        }),
        repeat(recorder, "fill in the backlog", SECOND, canFillHole, async (writer) => {
            if (!(await backlog.fillOne(writer.history, () => !hasBase(recorder.writer!)))) {
                // No base follows the hole. The audit reports why, and a new base can fill it.
                await audit.checkNewest(writer).finally(() => (bases.demand ??= { reason: "segments are missing" }));
            }
        }),
        // Refresh the hour cache before its entries expire, so that `windows` does not have to list those hours.
        repeat(recorder, "list the windows", HOUR, isSettled, () => listOutline(22 * HOUR).then(pruneHourCache)),
    ];
    if (mayDelete) {
        // Retention also runs while uploads and bases fail, because the store may be full.
        const deleteExpired = ({ history }: Writer) => applyRetention(history, window);
        lastErrors.push(repeat(recorder, "delete expired files", HOUR, () => true, deleteExpired));
    }
    serve(() => {
        const { writer } = recorder;
        const { time = 0, reason = "first" } = writer?.history ?? {};
        const gaps = [reason === "first" ? undefined : { time, reason: REASONS[reason] }, audit.loss, backlog.gap];
        return {
            lagSeconds: Math.max(0, Date.now() - recorder.archivedUntil) / SECOND,
            revision: writer?.last.revision,
            hasBase: writer !== undefined && hasBase(writer),
            verified: writer && hasBase(writer) ? verifier.verified : undefined,
            lastVerifiedAt: verifier.passedAt,
            current: writer && { history: writer.history.id, revision: writer.stored, time: recorder.archivedUntil },
            backlog: backlog.revisions,
            gap: gaps.filter((gap) => gap !== undefined).sort((a, b) => b.time - a.time)[0],
            problems: lastErrors.flatMap(({ text }) => text ?? []),
            startedAt,
            verifySeconds,
        };
    });
    process.once("SIGTERM", () => {
        void Promise.race([recorder.flush(), sleep(FLUSH_TIMEOUT)])
            .then(() => call("stop", undefined))
            .finally(() => process.exit(0));
    });
}

/** Runs `task` every `interval` while the watch works, and at once for a new writer. It backs off after a failure. */
function repeat(
    recorder: Recorder,
    name: string,
    interval: number,
    isPossible: (writer: Writer) => boolean,
    task: (writer: Writer) => Promise<void>,
): LastError {
    const lastError = new LastError(name);
    const timer = new Timer();
    void (async () => {
        for (let failures = 0, previous: Writer | undefined; ; await sleep(200)) {
            const { writer } = recorder;
            const isBlocked = Boolean(recorder.lastError.text);
            if (!writer || isBlocked || !isPossible(writer) || (!timer.isDue && writer === previous)) {
                continue;
            }
            previous = writer;
            timer.set(interval);
            try {
                await task(writer);
                lastError.clear();
                failures = 0;
            } catch (error) {
                lastError.report(error);
                timer.set(Math.min(10 * SECOND * 2 ** failures++, 10 * MINUTE));
            }
        }
    })();
    return lastError;
}

/** The verification abandons a history only after two failed rounds, so that a race with a compaction causes no gap. */
function verificationTask(
    recorder: Recorder,
    bases: Bases,
    verifier: Verifier,
    audit: Audit,
): (writer: Writer) => Promise<void> {
    let suspect: Writer | undefined;
    let failures = 0;
    return async (writer) => {
        try {
            await verifier.verify(writer, await audit.checkNewest(writer));
            suspect = undefined;
            failures = 0;
            log(`verified revision ${verifier.verified!.revision}`);
        } catch (error) {
            if (error instanceof StoreLoss) {
                bases.demand = { reason: "the store has lost a file" };
                verifier.discardCopy();
            } else if (error instanceof BrokenSegment) {
                // The next round finds out whether the newest base needs that segment.
                verifier.discardCopy();
                if (error.segment) {
                    audit.markDamaged(error.segment);
                }
            } else if (error instanceof Damage && suspect === writer) {
                recorder.abandon(writer);
            } else if (error instanceof Damage) {
                suspect = writer;
            } else if (error instanceof WrongLease || error instanceof LeaseExpired || ++failures % 3 === 0) {
                // The base may be unreadable, or the copy too far behind the members' compaction.
                bases.demand = { reason: "the verification needs one" };
                verifier.discardCopy();
            }
            throw error;
        }
    };
}

function serve(status: () => ArchiveStatus): void {
    http.createServer(({ url }, response) => {
        const current = status();
        const isReady = current.hasBase && current.lagSeconds < READY_LAG_SECONDS;
        response.writeHead(url === "/ready" && !isReady ? 503 : 200, { "content-type": "text/plain; version=0.0.4" });
        response.end(url === "/metrics" ? formatMetrics(current) : JSON.stringify(current));
    }).listen(statusPort());
}
