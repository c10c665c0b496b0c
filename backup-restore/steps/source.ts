/** Chooses the member to take a snapshot from. A snapshot needs a login, and a login needs a quorum. */
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import { connectTo, fetchVoterUrls, withMember } from "../etcd/members";
import { readField } from "../kubernetes";
import { errorMessage, Failure, SECOND, secretPath, Timer, variable } from "../support";
import { recordFailure } from "./results";

const seconds = (name: string, fallback: number): number => Number(process.env[name] ?? fallback) * SECOND;

/** Connects to a follower that has every write acknowledged so far, or to the only voter. */
export async function awaitSource(signal?: AbortSignal): Promise<Connection> {
    const quorumWait = seconds("QUORUM_SECONDS", 60);
    const usualLimit = new Timer(quorumWait);
    // A rotated password works only after the kubelet has delivered it to the members, which takes a minute or two.
    const rotationLimit = new Timer(3 * quorumWait);
    // A scheduled backup waits longer, because the members may be switched off.
    const lateLimit = new Timer(seconds("LATE_SECONDS", 0));
    let hasReported = false;
    for (; ; await sleep((hasReported ? 10 : 2) * SECOND, undefined, { signal })) {
        try {
            return await connectToFollower();
        } catch (error) {
            if (error instanceof Failure) {
                const isRotating = error.code === "login" && fs.existsSync(secretPath("root-password", "previous"));
                if (!isRotating || rotationLimit.isDue) {
                    error.message +=
                        error.code === "login" ? ". See docs/troubleshooting.md, 'Wrong root password'" : "";
                    throw error;
                }
            } else if (usualLimit.isDue) {
                const failure = new Failure(
                    "no-source",
                    `cannot take a snapshot: ${errorMessage(error)}. Logging in requires a quorum. See docs/troubleshooting.md, 'No leader'`,
                );
                if (lateLimit.isDue || !(await mayWaitLong())) {
                    throw failure;
                }
                if (!hasReported) {
                    await recordFailure(failure);
                    hasReported = true;
                }
            }
        }
    }
}

/**
 * Whether this backup is scheduled, so that no user waits for it, and blocks no volume. Only the CronJob's Jobs end in eight digits. A
 * restore may need `backup.volume` on another node, unless the StatefulSet is scaled to 0.
 */
async function mayWaitLong(): Promise<boolean> {
    if (!/-backup-\d{8}$/.test(process.env.JOB_NAME ?? "")) {
        return false;
    }
    const fetchReplicas = (): Promise<string> => readField("statefulset", variable("SET_NAME"), ".spec.replicas");
    return !process.env.HOLDS_VOLUME || (await fetchReplicas().catch(() => "")) === "0";
}

async function connectToFollower(): Promise<Connection> {
    const urls = await withMember(fetchVoterUrls);
    let problem = "no follower is serving";
    for (const url of urls.toReversed()) {
        let etcd: Connection | undefined;
        try {
            etcd = await connectTo(url);
            if (await canBeSource(etcd, urls.length === 1)) {
                return etcd;
            }
        } catch (error) {
            if (error instanceof Failure) {
                etcd?.close();
                throw error;
            }
            problem = `no follower is serving: ${url}: ${errorMessage(error)}`;
        }
        etcd?.close();
    }
    throw new Error(problem);
}

async function canBeSource(etcd: Connection, isOnlyVoter: boolean): Promise<boolean> {
    const { header, leader, errors } = await etcd.call("Maintenance/Status");
    if (errors.some((error) => error.includes("CORRUPT"))) {
        throw new Failure(
            "corrupt",
            "no snapshot was taken because alarm CORRUPT is active: a member may have corrupt data. See docs/troubleshooting.md, 'Alarm CORRUPT'",
        );
    }
    // This read fails unless the member has a quorum.
    await etcd.position();
    return isOnlyVoter || leader !== header.memberId;
}
