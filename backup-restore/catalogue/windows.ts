/** The ranges of revisions that can be restored: from a base to the end of its unbroken segments. */
import { endOfRun, type Contents } from "./histories";
import type { Moment } from "./names";

export interface Window {
    history: Contents;
    from: Moment;
    to: Moment;
}

/** Returns the history's windows, oldest first. */
export function findWindows(history: Contents): Window[] {
    const { bases, segments, current } = history;
    const windows: Window[] = [];
    for (const { revision, time } of bases) {
        const last = windows.at(-1);
        if (last && revision <= last.to.revision) {
            last.to.time = Math.max(last.to.time, time);
            continue;
        }
        const end = endOfRun(segments, revision);
        const endTime = segments.find(({ last }) => last === end)?.time ?? history.time;
        windows.push({ history, from: { revision, time }, to: { revision: end, time: Math.max(time, endTime) } });
    }
    const to = windows.at(-1)?.to;
    if (to && current && to.revision >= current.revision) {
        to.time = Math.max(to.time, current.time);
    }
    return windows;
}
