/** Takes a rollback's safety backup when place.sh asks for it; see scripts/backup/lib/safety.sh. */
import * as fs from "fs";

import type { BackupStep } from "../contract";
import { compareWithVoters, fetchHash } from "../etcd/hashes";
import { fetchVoterUrls, withMember } from "../etcd/members";
import { awaitFact, readFact, recordFact } from "../facts";
import type { SafetyCopy } from "../steps/records";
import { takeBackup } from "../steps/run";
import { retryComparison } from "../steps/verify";
import { call } from "../store/client";
import { errorMessage, Failure, variable, workPath } from "../support";

const PROGRESS: Partial<Record<BackupStep, string>> = {
    save: "uploading the safety backup",
    verify: "verifying the safety backup",
};

/** Never returns in a restore that needs no safety backup. The process then ends with the pod's other containers. */
export async function serveSafetyBackup(): Promise<void> {
    const directory = workPath("archiver", "safety");
    await awaitFact(() => readFact("safety-step") !== "");
    if (readFact("safety-step") === "check") {
        await check(directory);
        recordFact("safety-checked", "yes");
    }
    await awaitFact(() => readFact("safety-step") === "backup");
    recordFact("safety-backup", await backUp(directory));
}

/** Once the writes are stopped, nothing waits for the store. So whatever can be tested is tested before. */
async function check(directory: string): Promise<void> {
    recordFact("doing", "comparing the members' data");
    const target = readFact("target", directory);
    const comparison = await retryComparison(() => compareTarget(target)).catch((error: unknown) => {
        if (error instanceof Failure && error.code === "hash") {
            error.message = `the data of ${target} differs from that of the other members, so it cannot be the safety copy. Choose another member with --member or recoverFrom. See docs/troubleshooting.md, 'Alarm CORRUPT'`;
        }
        throw error instanceof Failure
            ? error
            : new Failure("no-quorum", `${target} does not answer: ${errorMessage(error)}`);
    });
    const words = Object.entries(comparison).map(([key, value]) => `${key}=${value}`);
    fs.writeFileSync(`${directory}/comparison`, `${words.join(" ")}\n`);
    recordFact("doing", "testing the store");
    await call("claim", { clusterId: comparison.cluster });
    await call("check", undefined).catch((error: Error) => {
        const advice =
            readFact("source") === ""
                ? "unset backup and run pulumi up. etcd-cluster restore then keeps the current data in a local file"
                : `restore backup:${readFact("name")} into a new stack, with recoverStore. See docs/disaster-recovery.md, 'Restore from another store'`;
        error.message = `the store cannot take a safety backup: ${error.message}. If that lasts, ${advice}`;
        throw error;
    });
}

/** These fields become part of the key `safety-copy` of the cluster-state ConfigMap, which is a stored format. */
type Comparison = Record<"cluster" | "version", string> &
    Record<"compared" | "compacted" | "hash" | "answered" | "agreed", number>;

/** Compares the member that will keep the safety copy with the voters, at its newest revision. */
const compareTarget = (url: string): Promise<Comparison> =>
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

/** Returns the backup's name. */
function backUp(directory: string): Promise<string> {
    const text = (key: keyof Comparison | "taken" | "last-revision" | "confirmation"): string =>
        readFact(key, directory);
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
            recordFact("doing", PROGRESS[step]);
        }
    });
}
