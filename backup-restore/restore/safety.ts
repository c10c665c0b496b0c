/**
 * The safety copy is the database that a rollback replaces. The member keeps it on its volume (scripts/member/data.sh), and it becomes
 * a safety backup while the restored cluster already serves. Without a store, the command saves it to a local file.
 *
 * The old members are gone by then, so their hash is taken before the writes stop. It is recorded with the claim, and any later pod
 * can finish the backup.
 */
import * as fs from "fs";

import type { BackupStep, PreparedRestore } from "../contract";
import { compareWithVoters, fetchHash } from "../etcd/hashes";
import { fetchVoterUrls, withMember } from "../etcd/members";
import { emitJobEvent } from "../kubernetes";
import type { SafetyCopy } from "../steps/records";
import { takeBackup } from "../steps/run";
import { retryComparison } from "../steps/verify";
import { call } from "../store/client";
import { leaveOrigin } from "../store/writer";
import { errorMessage, Failure, formatSeconds, log, variable, workPath } from "../support";
import { inDirectory, snapshotIn } from "../work-directory";
import { writeState, type State } from "./cluster-state";
import { callMember, downloadFromMember } from "./member";
import { consequence, report, RESTORED, waitFor } from "./progress";
import { memberUrl, saveSafetyCopyCommand, type Request } from "./request";

const PROGRESS: Partial<Record<BackupStep, string>> = {
    save: "uploading the safety backup",
    verify: "verifying the safety backup",
};

/** These fields become part of the key `safety-copy` of the cluster state, which is a stored format. */
export type Comparison = Record<"cluster" | "version", string> &
    Record<"compared" | "compacted" | "hash" | "answered" | "agreed", number>;

/** Once the writes are stopped, nothing waits for the store. So whatever can be tested is tested before. */
export async function prepareSafetyBackup({ ordinal }: Request, plan: PreparedRestore): Promise<Comparison> {
    report("comparing the members' data");
    const url = memberUrl(ordinal);
    const comparison = await retryComparison(() => compareMember(url)).catch((error: unknown) => {
        if (error instanceof Failure && error.code === "hash") {
            error.message = `the data of ${url} differs from that of the other members, so it cannot be the safety copy. Choose another member with --member or recoverFrom. See docs/troubleshooting.md, 'Alarm CORRUPT'`;
        }
        throw error instanceof Failure
            ? error
            : new Failure("no-quorum", `${url} does not answer: ${errorMessage(error)}`);
    });
    report("testing the store");
    await leaveOrigin(process.env.SAFETY_RESULTS);
    await call("claim", { clusterId: comparison.cluster });
    await call("check", undefined).catch((error: Error) => {
        const advice = plan.source
            ? `restore backup:${plan.name} into a new stack, with recoverStore. See docs/disaster-recovery.md, 'Restore from another store'`
            : "unset backup and run pulumi up. etcd-cluster restore then keeps the current data in a local file";
        throw new Failure("store", `the store cannot take a safety backup: ${error.message}. If that lasts, ${advice}`);
    });
    return comparison;
}

/** Compares the member that will keep the safety copy with the voters, at its newest revision. */
const compareMember = (url: string): Promise<Comparison> =>
    withMember(async (etcd) => {
        const { clusterId } = await etcd.position();
        const { version } = await etcd.call("Maintenance/Status");
        const own = await fetchHash(etcd, 0);
        const agreement = await compareWithVoters(etcd, own, await fetchVoterUrls(etcd));
        return {
            cluster: clusterId,
            version,
            compared: own.revision,
            compacted: own.compactRevision,
            hash: own.hash,
            ...agreement,
        };
    }, url);

/** The value of the key `safety-copy`. A cluster without a key needs none. */
export function formatSafetyRecord(
    { nonce }: Request,
    { safety, confirmation }: PreparedRestore,
    lastRevision: number,
    comparison?: Comparison,
): string | undefined {
    if (safety !== "store") {
        return safety === "file" ? `${nonce} file` : undefined;
    }
    const fields = { taken: formatSeconds(Date.now()), "last-revision": lastRevision, confirmation, ...comparison };
    return [nonce, "store", ...Object.entries(fields).map(([key, value]) => `${key}=${value}`)].join(" ");
}

/** Turns the safety copy of a completed rollback into a backup, and only then deletes it from the member's volume. */
export async function saveSafetyCopy(request: Request, { data }: State): Promise<void> {
    const { nonce, pod } = request;
    const record = data["safety-copy"];
    if (!record?.startsWith(`${nonce} store `) || data["safety-saved"] === `${nonce} lost`) {
        return;
    }
    if (!data["safety-saved"]?.startsWith(`${nonce} `)) {
        report("the restored cluster serves; its previous data is backed up next");
        await throwIfLost(request);
        consequence.text = `${RESTORED}, and the previous data stays on the volume of ${pod}. If the store cannot take it, save it with ${saveSafetyCopyCommand()}`;
        const name = await inDirectory(async (directory) => {
            await fetchSafetyCopy(request, directory);
            return backUpSafetyCopy(directory, record);
        });
        await waitFor("the cluster-state ConfigMap", () => writeState({ "safety-saved": `${nonce} backup:${name}` }));
        report("the safety backup is stored and verified");
        const message = `the data before the rollback is kept: backup:${name}`;
        await emitJobEvent({ type: "Warning", reason: "SafetyBackup", message });
    }
    await callMember(request, ["for-cli/safety-copy", "delete", nonce]).catch((error: unknown) =>
        log(`the previous data also stays on the volume of ${pod}: ${errorMessage(error)}`),
    );
}

/** Only a report that goes on to the free space, its last line, shows that the volume has no such copy. */
async function throwIfLost(request: Request): Promise<void> {
    const lines = (await callMember(request, ["for-cli/report"]).catch(() => "")).split("\n");
    if (lines.at(-1)!.startsWith("freeBytes ") && !lines.includes(`safetyCopies ${request.nonce}`)) {
        await writeState({ "safety-saved": `${request.nonce} lost` }).catch(() => {});
        throw new Failure(
            "safety",
            `the previous data is lost, because ${request.pod} got a new volume before that data was uploaded. The store still has the earlier backups`,
        );
    }
}

async function fetchSafetyCopy(request: Request, directory: string): Promise<void> {
    if (!process.env.SAFETY_RESULTS) {
        throw new Failure("safety", "this Job has no access to the store, because backup or confirmRollback was unset");
    }
    report(`reading the previous data from the volume of ${request.pod}`);
    fs.rmSync(workPath("prepared"), { recursive: true, force: true });
    await leaveOrigin(process.env.SAFETY_RESULTS);
    const bytes = Number(variable("QUOTA_BYTES"));
    await downloadFromMember(
        request,
        ["for-cli/safety-copy", "send", request.nonce],
        snapshotIn(directory),
        bytes,
    ).catch((error: unknown) => {
        throw new Failure("safety", `cannot read it from ${request.pod}: ${errorMessage(error)}`);
    });
}

/** Backs up the snapshot in `directory`, and returns the backup's name. */
export function backUpSafetyCopy(directory: string, record: string): Promise<string> {
    // Any member may write the record, and its values become a path and a manifest.
    const pairs = record.matchAll(/ ([a-z-]+)=([0-9a-z][0-9A-Za-z.:@-]*)(?= |$)/g);
    const fields = new Map(pairs.map(([, key, value]) => [key, value]));
    const text = (key: keyof Comparison | "taken" | "last-revision" | "confirmation"): string => fields.get(key) ?? "";
    const number = (key: Parameters<typeof text>[0]): number => parseInt(text(key));
    const safetyCopy: SafetyCopy = {
        clusterId: text("cluster"),
        etcdVersion: text("version"),
        taken: text("taken"),
        lastRevision: number("last-revision"),
        comparison: {
            revision: number("compared"),
            compactRevision: number("compacted"),
            hash: number("hash"),
            answered: number("answered"),
            agreed: number("agreed"),
        },
    };
    const reason = `before a rollback to ${text("confirmation")}`;
    return takeBackup(directory, { id: variable("POD_UID"), reason, isOrdinary: false, safetyCopy }, (step) => {
        if (PROGRESS[step]) {
            report(PROGRESS[step]);
        }
    });
}
