/** Refuses a damaged source, and offers the preceding good point. Only a person may choose older data. */
import { byAge } from "../catalogue/names";
import { findWindows } from "../catalogue/windows";
import type { Archive } from "../contents/archive";
import { BrokenSegment, Damage } from "../contents/segments";
import { fetchManifest, findDamage } from "../contents/usable";
import { candidateBases } from "../replay/point";
import { NotRestorable, pointAt, type Point } from "../replay/target";
import { call } from "../store/client";
import { Failure, errorMessage } from "../support";
import { clusterIdOf, formatCandidate, ofClusters, windowEnds, type Candidate } from "./candidates";

/** The failures that are about the source itself. After any other, such as an outage of the store, the same source may still work. */
const DAMAGED_FILE = ["manifest", "read-back", "missing"];

/** Runs `load`, which reads the source's data. */
export async function offeringPreceding<T>(
    { archive, found }: { archive: Archive; found: Candidate },
    load: () => Promise<T>,
): Promise<T> {
    try {
        return await load();
    } catch (error) {
        if (!(error instanceof Damage || (error instanceof Failure && DAMAGED_FILE.includes(error.code)))) {
            throw error;
        }
        const preceding = await findPreceding(ofClusters(archive, [clusterIdOf(found)]), found, error);
        const offer = preceding
            ? `The preceding good point is ${formatCandidate(preceding)}`
            : "This cluster ID has no earlier good point";
        throw new NotRestorable(`${formatCandidate(found)} cannot be restored: ${errorMessage(error)}. ${offer}`);
    }
}

async function findPreceding(own: Archive, found: Candidate, error: Error): Promise<Candidate | undefined> {
    const lastIntact = "history" in found && error instanceof BrokenSegment ? pointBefore(found, error) : undefined;
    // Unless the segments are at fault, every base that the replay tried has failed.
    const tried =
        "history" in found && error instanceof Failure && error.code !== "missing" ? candidateBases(found) : [];
    const failed = [found, ...tried].map(({ name }) => name);
    const isSound = (each: Candidate) =>
        "history" in each
            ? !("history" in found && each.history === found.history) && !failed.includes(candidateBases(each)[0]!.name)
            : !failed.includes(each.name);
    const earlier = [...own.backups, ...windowEnds(own)].filter((each) => byAge(each, found) < 0 && isSound(each));
    const keys = ["", ...(await call("keys", undefined))];
    for (const each of [...earlier, ...(lastIntact ? [lastIntact] : [])].sort(byAge).reverse()) {
        if ("history" in each) {
            return each;
        }
        const manifest = await fetchManifest(each);
        if (!findDamage(each, manifest) && keys.includes(manifest?.keyFingerprint ?? "")) {
            return each;
        }
    }
    return undefined;
}

/** The last revision before a damaged segment, if a window has it. */
function pointBefore({ history }: Point, { segment }: BrokenSegment): Point | undefined {
    const revision = (segment?.first ?? 0) - 1;
    const window = findWindows(history).find(({ from, to }) => from.revision <= revision && revision <= to.revision);
    const ended = history.segments.filter(({ last }) => last <= revision).at(-1)?.time ?? 0;
    const based = history.bases.filter((base) => base.revision <= revision).at(-1)?.time ?? 0;
    return window && pointAt(history, { revision, time: Math.max(ended, based) });
}
