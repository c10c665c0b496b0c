/** A reading of a member's counters, which scripts/member/sample.sh prints as one line of `KEY=VALUE` words. */

/** All but `time` and `slowWatchers` count since etcd or its container started. A counter that the pod cannot read is 0. */
export interface Sample {
    /** In seconds, on the monotonic clock of the pod's node. */
    time: number;
    /** `wal`, `commit`, and `peer-ID` for each peer. */
    histograms: Record<string, Histogram>;
    leaderChanges: number;
    slowWatchers: number;
    /** The scheduler's periods under a CPU limit, and those in which the container reached the limit. */
    periods: number;
    throttledPeriods: number;
    /** The seconds for which etcd's threads ran, and for which they waited for a CPU. */
    ran: number;
    waited: number;
}

/** The line has these as `NAME:sum` and `NAME:BOUND`, without the buckets below 10 ms. */
export interface Histogram {
    /** The sum of all durations, in seconds. */
    sum: number;
    /** How many durations were at most `bound` seconds, in ascending order. The last bound is infinite. */
    buckets: { bound: number; count: number }[];
}

export function parseSample(line: string): Sample {
    const values = new Map(line.split(" ").map((word) => word.split("=") as [string, string]));
    const number = (key: string): number => Number(values.get(key) ?? 0);
    const histograms: Sample["histograms"] = {};
    for (const key of values.keys()) {
        const [name = "", bound] = key.split(":");
        if (bound !== undefined && bound !== "sum") {
            histograms[name] ??= { sum: number(`${name}:sum`), buckets: [] };
            histograms[name].buckets.push({ bound: bound === "+Inf" ? Infinity : Number(bound), count: number(key) });
        }
    }
    return {
        time: number("time"),
        histograms,
        leaderChanges: number("leaderChanges"),
        slowWatchers: number("slowWatchers"),
        periods: number("periods"),
        throttledPeriods: number("throttledPeriods"),
        ran: number("ran"),
        waited: number("waited"),
    };
}
