// Members whose samples show a given history, for the tests of what counts as slow.
import type { Member } from "../../../cli/cluster/view";
import type { Histogram, Sample } from "../../../components/etcd-cluster/for-cli";
import { member } from "./cli-view";

/** Fifteen seconds of a member's life. */
export interface Period extends Partial<Omit<Sample, "time" | "histograms">> {
    /** The duration of each operation in milliseconds, by histogram. */
    durations?: Record<string, number[]>;
}

const BOUNDS = [...Array.from({ length: 10 }, (_, index) => 0.016 * 2 ** index), Infinity];

export const repeated = <T>(count: number, value: T): T[] => Array.from({ length: count }, () => value);

export const syncs = (count: number, milliseconds: number, more: Period = {}): Period => ({
    durations: { wal: repeated(count, milliseconds) },
    ...more,
});

function sampleAfter(periods: Period[]): Sample {
    const total = (counter: Exclude<keyof Period, "durations">): number =>
        periods.reduce((sum, period) => sum + (period[counter] ?? 0), 0);
    const histogram = (name: string): Histogram => {
        const seconds = periods.flatMap(({ durations }) => durations?.[name] ?? []).map((each) => each / 1000);
        return {
            sum: seconds.reduce((sum, each) => sum + each, 0),
            buckets: BOUNDS.map((bound) => ({ bound, count: seconds.filter((each) => each <= bound).length })),
        };
    };
    const names = periods.flatMap(({ durations = {} }) => Object.keys(durations));
    return {
        time: 15 * periods.length,
        histograms: Object.fromEntries(names.map((name) => [name, histogram(name)])),
        leaderChanges: total("leaderChanges"),
        slowWatchers: periods.at(-1)?.slowWatchers ?? 0,
        periods: total("periods"),
        throttledPeriods: total("throttledPeriods"),
        ran: total("ran"),
        waited: total("waited"),
    };
}

export const sampled = (ordinal: number, periods: Period[]): Member =>
    member(ordinal, { samples: [sampleAfter([]), ...periods.map((_, end) => sampleAfter(periods.slice(0, end + 1)))] });
