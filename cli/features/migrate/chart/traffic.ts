/** Whether applications still use the old members, by their metrics. */
import { setTimeout as sleep } from "timers/promises";

import type { Cluster } from "../../../cluster/cluster";
import { withEtcd } from "../../../cluster/connection";
import { podNames, readOldPod, readStatefulSet } from "./source";
import { fetchMetrics } from "./tunnel";

/** Part of the JSON output, so the field names are public. */
export interface Traffic {
    requests: number;
    watches: number;
}

const SAMPLE_SECONDS = 10;
/** The gRPC methods that only applications call. RangeStream came with etcd 3.7. */
const CLIENT_METHODS = "RangeStream|Put|Txn|DeleteRange|Compact|Lease\\w+|Lock|Unlock|Campaign|Proclaim|Leader|Resign";

function sum(metrics: string, series: string): number {
    return [...metrics.matchAll(new RegExp(`^${series} (\\S+)$`, "gm"))].reduce(
        (all, line) => all + Number(line.at(-1)),
        0,
    );
}

export function trafficBetween(before: string, after: string): Traffic {
    const received = (methods: string) => {
        const series = `grpc_server_msg_received_total.grpc_method="(${methods})"\\S*`;
        return Math.max(0, sum(after, series) - sum(before, series));
    };
    // The chart's health check reads one key and lists the alarms. A sample may end between the two.
    const reads = received("Range") - received("Alarm");
    return {
        requests: received(CLIENT_METHODS) + (reads > 1 ? reads : 0),
        watches: sum(after, "etcd_debugging_mvcc_watcher_total"),
    };
}

/** Samples the old members' traffic. Undefined if a member does not answer. */
export async function measureTraffic(old: Cluster): Promise<Traffic | undefined> {
    const measure = async (pod: string): Promise<Traffic> => {
        const access = await readOldPod(old, pod);
        return withEtcd(access, async (etcd) => {
            const before = await fetchMetrics(access, etcd);
            await sleep(SAMPLE_SECONDS * 1000);
            return trafficBetween(before, await fetchMetrics(access, etcd));
        });
    };
    try {
        const all = await Promise.all(podNames(await readStatefulSet(old)).map(measure));
        const total = (field: keyof Traffic) => all.reduce((count, each) => count + each[field], 0);
        return { requests: total("requests"), watches: total("watches") };
    } catch {
        return undefined;
    }
}

export const isIdle = (traffic?: Traffic): boolean => traffic?.requests === 0 && traffic.watches === 0;

export function describeTraffic(traffic?: Traffic): string {
    if (!traffic) {
        return "An old member does not answer, so it is unknown whether clients still use the old members.";
    }
    return isIdle(traffic)
        ? `The old members got no client request in ${SAMPLE_SECONDS} s, and have no watch. A client that is idle, or whose Service has no Ready pod, does not show here.`
        : `The old members STILL HAVE CLIENTS: ${traffic.requests} requests in ${SAMPLE_SECONDS} s, and ${traffic.watches} watches.`;
}
