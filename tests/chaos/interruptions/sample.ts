/** Selects the points that `npm test` runs. The selection is deterministic. */

/** Points per scenario. */
const SIZE = 3;

/** Points right after a change that other pods can see, in the cluster-state ConfigMap or in etcd. */
const SEEN = /right after (kubectl|etcdctl|wget)/;

/** Picks evenly spaced points, preferring those right after a visible change. */
export function sampleOf(points: string[]): string[] {
    const seen = points.filter((point) => SEEN.test(point));
    const from = seen.length > 0 ? seen : points;
    const size = Math.min(SIZE, from.length);
    return [...Array(size).keys()].map((i) => from[Math.floor((i * from.length) / size)]!);
}
