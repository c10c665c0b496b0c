/**
 * Keeps the leases of a temporary etcd alive. An expiry there would delete keys and add a revision.
 *
 * A leader restarts every TTL whenever it applies an empty Raft entry, as it does after an election. So this proposes such an entry
 * on the peer port. Renewing 20,000 leases one by one would take most of a CPU.
 */
import { setTimeout as sleep } from "timers/promises";

import { parse } from "protobufjs";

import type { Connection } from "../../etcd-client/connection";
import { encode } from "../../etcd-client/messages";
import { MINUTE, SECOND, Timer } from "../support";

const RAFT_MESSAGE = parse(`syntax = "proto3";
message Entry {}
message Message { int32 type = 1; uint64 to = 2; repeated Entry entries = 7; }
`).root.lookupType("Message");
const PROPOSAL = 2;

/** Renewals pause for at most half the longest election timeout, which etcd adds to a TTL that a checkpoint nearly used up. */
const MAX_PAUSE = 5 * SECOND;

/** Renews until the connection closes. If renewals fail for too long, the replay detects the expiry by an extra revision. */
export async function renewAllLeases(etcd: Connection, peerUrl: string, shortestTtl: () => number): Promise<void> {
    const pause = new Timer();
    for (let ttl = Infinity; !etcd.isClosed; await sleep(100)) {
        if (pause.isDue || shortestTtl() < ttl) {
            ttl = shortestTtl();
            pause.set(Math.min(MAX_PAUSE, (ttl * SECOND) / 4));
            await proposeEmptyEntry(etcd, peerUrl).catch(() => pause.set(0));
        }
    }
}

async function proposeEmptyEntry(etcd: Connection, peerUrl: string): Promise<void> {
    const { header, version } = await etcd.call("Maintenance/Status");
    const response = await fetch(`${peerUrl}/raft`, {
        method: "POST",
        headers: { "X-Etcd-Cluster-ID": BigInt(header.clusterId).toString(16), "X-Server-Version": version },
        body: new Uint8Array(encode(RAFT_MESSAGE, { type: PROPOSAL, to: header.memberId, entries: [{}] })),
        signal: AbortSignal.timeout(MINUTE),
    });
    await response.body?.cancel();
}
