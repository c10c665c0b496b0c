/** Judges one histogram of a member's recent samples against a limit. */
import type { Histogram, Sample } from "../../components/etcd-cluster/for-cli";

export interface Latency {
    /**
     * `sustained`: most operations are too slow, and have been for a while. `new`: the same, but it may be one slow moment.
     * `occasional`: more than 1% were too slow. `starved`: the same, but waiting for a CPU can explain it.
     */
    verdict: "sustained" | "new" | "occasional" | "starved";
    /** The time that the figures cover. */
    seconds: number;
    meanSeconds: number;
    /** The share of operations above the limit. It is a lower bound, because no bucket ends exactly at the limit. */
    slowShare: number;
}

/** What happened between two samples. */
interface Interval {
    from: number;
    to: number;
    count: number;
    sum: number;
    /** The operations above the limit, and those of them that waiting for a CPU does not explain. */
    slow: number;
    unexplained: number;
}

/** The least time between the first and the last slow operation of a sustained problem, and the least number of operations. */
const SUSTAINED_SECONDS = 30;
export const SUSTAINED_COUNT = 10;
/** Without operations, nothing would show that a disk has recovered. So a streak ends this long after its last one. */
const STALE_SECONDS = 60;
/** Fewer slow operations say nothing about a percentile. */
const LEAST_SLOW_COUNT = 3;
/** etcd times an operation until its thread runs again. Without enough CPU, only this multiple of a limit points to another cause. */
const STARVED_FACTOR = 10;

/** The share of the time that etcd's threads must have waited. An idle etcd waits longer than it runs on any machine. */
const STARVED_SHARE = 0.02;

/** Whether etcd waited for a CPU for longer than it ran. That includes the pauses of a CPU limit. */
export function isStarved(from: Sample, to: Sample): boolean {
    const waited = to.waited - from.waited;
    return waited > to.ran - from.ran && waited > STARVED_SHARE * (to.time - from.time);
}

/** Undefined if the histogram meets the limit, which applies to its 99th percentile. */
export function judgeLatency(samples: Sample[], name: string, limitSeconds: number): Latency | undefined {
    const intervals = samples
        .slice(1)
        .map((sample, index) => between(samples[index]!, sample, name, limitSeconds))
        .filter(({ count }) => count > 0);
    // An interval without operations does not end the streak, because an idle cluster rarely syncs.
    const streak = intervals.slice(intervals.map(isMostlySlow).lastIndexOf(false) + 1);
    if (total(streak, "unexplained") >= LEAST_SLOW_COUNT && samples.at(-1)!.time - streak.at(-1)!.to < STALE_SECONDS) {
        const isLong = streak.at(-1)!.from - streak[0]!.to >= SUSTAINED_SECONDS;
        return summarize(isLong && total(streak, "count") >= SUSTAINED_COUNT ? "sustained" : "new", streak);
    }
    const isFrequent = (count: number): boolean => count >= LEAST_SLOW_COUNT && count > total(intervals, "count") / 100;
    if (isFrequent(total(intervals, "unexplained"))) {
        return summarize("occasional", intervals);
    }
    return isFrequent(total(intervals, "slow")) ? summarize("starved", intervals) : undefined;
}

/** The number of operations that are recent enough to count in a streak. */
export function countRecent(samples: Sample[], name: string): number {
    const recent = samples.filter(({ time }) => samples.at(-1)!.time - time < STALE_SECONDS);
    return countOf(recent.at(-1)?.histograms[name]) - countOf(recent[0]?.histograms[name]);
}

function between(from: Sample, to: Sample, name: string, limitSeconds: number): Interval {
    const before = from.histograms[name];
    const after = to.histograms[name];
    const above = (seconds: number): number => countAbove(after, seconds) - countAbove(before, seconds);
    const count = countOf(after) - countOf(before);
    const slow = above(limitSeconds);
    const verySlow = above(STARVED_FACTOR * limitSeconds);
    // A starved thread can be delayed for any time now and then, but not in most operations.
    const despiteStarvation = verySlow > count / 2 ? verySlow : 0;
    const unexplained = isStarved(from, to) ? despiteStarvation : slow;
    return { from: from.time, to: to.time, count, sum: (after?.sum ?? 0) - (before?.sum ?? 0), slow, unexplained };
}

const countOf = (histogram?: Histogram): number => histogram?.buckets.at(-1)?.count ?? 0;

/** Counts only the buckets that lie entirely above `seconds`. */
const countAbove = (histogram: Histogram | undefined, seconds: number): number =>
    countOf(histogram) - (histogram?.buckets.find(({ bound }) => bound >= seconds)?.count ?? 0);

const isMostlySlow = ({ unexplained, count }: Interval): boolean => unexplained > count / 2;

const total = (intervals: Interval[], field: keyof Interval): number =>
    intervals.reduce((sum, interval) => sum + interval[field], 0);

function summarize(verdict: Latency["verdict"], intervals: Interval[]): Latency {
    const count = total(intervals, "count");
    return {
        verdict,
        seconds: intervals.at(-1)!.to - intervals[0]!.from,
        meanSeconds: total(intervals, "sum") / count,
        slowShare: total(intervals, "slow") / count,
    };
}
