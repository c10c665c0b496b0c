/** Turns a source into one backup or one point of the archive, or refuses with the names that can be chosen instead. */
import { byAge, parsePointName } from "../catalogue/names";
import { listAround, type Archive, type Target } from "../contents/archive";
import { listOtherBackups } from "../contents/listing";
import { Damage } from "../contents/segments";
import { withStatus } from "../contents/status";
import { fetchManifest, findDamage } from "../contents/usable";
import type { ListedPoint } from "../contract";
import { findNamedPoint, findPoint, NotRestorable, parseTarget } from "../replay/target";
import { availableStores, clusterName, inStore } from "../store/client";
import type { StoreName } from "../store/wire";
import { formatTime } from "../support";
import {
    candidates,
    formatCandidates,
    lastOfEachId,
    ofClusters,
    storedIds,
    windowEnds,
    type Candidate,
} from "./candidates";
import { offeringPreceding } from "./damage";
import { findLatest, findNewestBackup, refuseCurrentData } from "./latest";
import { inferLineage } from "./lineage";
import { describePoint, fetchListedPoints } from "./origin";

export interface Choice {
    /** Read the data within `inStore(store, ...)`. */
    store: StoreName;
    /** The listing that the choice is based on. */
    archive: Archive;
    found: Candidate;
    listed: ListedPoint;
}

type Match = Omit<Choice, "listed">;

const LATEST = parseTarget("latest");

/**
 * `source` is `backup:SELECTOR` or `archive:SELECTOR`. The selector is `latest`, a revision, a time, a name, or negative milliseconds,
 * which count back on this pod's clock. The prefixes mean the same, but `archive:` never answers a time or a revision with a mere
 * backup. `clusterIds` are the cluster's own ID, which is `none` in a new stack, and then those before its recoveries.
 */
export async function choose(source: string, clusterIds: string[], { isServing = false } = {}): Promise<Choice> {
    const [, kind, given] = /^(backup|archive):(.+)$/.exec(source) ?? [];
    const selector = given?.startsWith("-") ? formatTime(Date.now() + Number(given)) : given;
    if (selector === undefined || Number.isNaN(parseTarget(selector).value)) {
        throw new NotRestorable(`${source} is neither backup: nor archive: with latest, a revision, a time or a name`);
    }
    const match = parsePointName(selector)
        ? await findByName(selector)
        : await findBySelector(kind!, selector, clusterIds);
    if (isServing && selector === "latest") {
        refuseCurrentData(match.archive, match.found, clusterIds);
    }
    return inStore(match.store, async () => {
        await offeringPreceding(match, () => checkManifest(match.found));
        const [listed] = await fetchListedPoints([match.found], clusterIds);
        return { ...match, listed: listed! };
    });
}

/** The newest point of each cluster ID with this cluster's name, oldest first. It is empty only if the store has nothing to restore. */
export async function listNewestPoints(): Promise<ListedPoint[]> {
    return fetchListedPoints(lastOfEachId(candidates(await listAround(LATEST))), []);
}

const listFor = (target: Target): Promise<Archive> => withStatus(() => listAround(target, 1));

async function checkManifest(found: Candidate): Promise<void> {
    const damage = "history" in found ? undefined : findDamage(found, await fetchManifest(found), "backup");
    if (damage) {
        throw new Damage(damage);
    }
}

/** A name may be of any cluster. The own store comes first, because it has the safety backup that undoes a rollback. */
async function findByName(name: string): Promise<Match> {
    const target = parseTarget(name);
    // A restore raises the revision, so only the time shows what a mistyped name is close to.
    const moment: Target = { field: "time", value: parsePointName(name)!.time };
    const nearest: Candidate[] = [];
    const flaws: string[] = [];
    for (const store of availableStores()) {
        const archive = await inStore(store, () => listFor(target));
        // A base and the point at that base have the same name and the same data.
        const found = archive.backups.find((each) => each.name === name) ?? findNamedPoint(archive, name);
        if (found) {
            return { store, archive, found };
        }
        const others = (await inStore(store, listOtherBackups)).sort(byAge);
        const backup = others.find((each) => each.name === name);
        if (backup) {
            const earlier = others.filter((each) => each.clusterId === backup.clusterId && byAge(each, backup) <= 0);
            return { store, archive: { ...archive, backups: [...archive.backups, ...earlier] }, found: backup };
        }
        const ends = windowEnds(archive).filter(({ history }) => name.endsWith(history.id));
        nearest.push(...(ends.length > 0 ? around(ends, target) : around(candidates(archive), moment)));
        flaws.push(...(archive.flaws ?? []));
    }
    const offer = nearest.length > 0 ? `. The nearest is ${formatCandidates(nearest)}` : "";
    throw withFlaws(
        `there is no verified backup named ${name}, and it is outside the windows of the archive${offer}`,
        flaws,
    );
}

/** With `recoverStore`, everything but a name means that store, where this cluster's IDs mean nothing. */
function findBySelector(kind: string, selector: string, clusterIds: string[]): Promise<Match> {
    const store = availableStores().at(-1)!;
    return inStore(store, async () => {
        const archive = await listFor(parseTarget(selector));
        const found = await findInListing(archive, `${kind}:${selector}`, store === "own" ? clusterIds : ["none"]);
        return { store, archive, found };
    });
}

/** Resolves `latest`, a time or a revision in a listing for that target. */
export async function findInListing(archive: Archive, source: string, clusterIds: string[]): Promise<Candidate> {
    const target = parseTarget(source.slice(source.indexOf(":") + 1));
    if (storedIds(archive).length === 0) {
        const others = new Set((await listOtherBackups()).map(({ cluster }) => cluster));
        const hint = others.size > 0 ? `; the store has backups of ${[...others].join(", ")}` : "";
        throw new NotRestorable(`there is no verified backup of ${clusterName()}${hint}`);
    }
    // A listing for another target does not show where each ID ends.
    const isNew = clusterIds[0] === "none";
    const needsEnds =
        isNew && target.value !== Infinity && storedIds(archive).length > 1 && archive.histories.length > 0;
    const ids = isNew ? await inferLineage(needsEnds ? await listAround(LATEST) : archive) : clusterIds;
    const lineage = ids.filter((id) => storedIds(archive).includes(id));
    try {
        const found =
            target.value === Infinity
                ? await findLatest(ofClusters(archive, lineage.slice(0, 1)), lineage[0] === clusterIds[0])
                : await findAt(archive, source, target, lineage);
        return found ?? (await refuse(archive, source, target, lineage, isNew));
    } catch (error) {
        throw error instanceof NotRestorable ? withFlaws(error.message, archive.flaws) : error;
    }
}

/** Only without an archive does a time select the newest backup up to it. */
async function findAt(
    archive: Archive,
    source: string,
    target: Target,
    lineage: string[],
): Promise<Candidate | undefined> {
    const { field, value } = target;
    const { histories, backups } = ofClusters(archive, lineage);
    const point = await findPoint(archive, target, lineage);
    if (point || source.startsWith("archive:") || (field === "time" && histories.length > 0)) {
        return point;
    }
    const matching = backups.filter((backup) => (field === "time" ? backup.time <= value : backup.revision === value));
    const id = lineage.find((each) => matching.some(({ clusterId }) => clusterId === each));
    return findNewestBackup(matching.filter(({ clusterId }) => clusterId === id));
}

async function refuse(
    archive: Archive,
    source: string,
    target: Target,
    lineage: string[],
    isNew: boolean,
): Promise<never> {
    const own = ofClusters(archive, lineage);
    const others = await findInOtherIds(archive, target, lineage);
    const choices = (await fetchListedPoints(others, [])).map(describePoint).join("; or ");
    if (lineage.length === 0) {
        const cause = isNew
            ? `the store has several clusters named ${clusterName()}, and nothing shows that one continues the others`
            : "the store has nothing of this cluster ID, and every restore creates a new ID";
        throw new NotRestorable(
            `${source} needs a name, because ${cause}. Choose ${choices || "one from: etcd-cluster backup list --all"}`,
        );
    }
    const nearest = around(candidates(own), target);
    const offer = nearest.length > 0 ? `. The nearest is ${formatCandidates(nearest)}` : "";
    const elsewhere = choices && `. Under another cluster ID, the store has ${choices}`;
    throw new NotRestorable(`${explainMiss(own, source, target)}${offer}${elsewhere}`);
}

/** For each ID outside the lineage, what the target would select there. Only the newest few fit into a message. */
async function findInOtherIds(archive: Archive, target: Target, lineage: string[]): Promise<Candidate[]> {
    const found: Candidate[] = [];
    for (const id of storedIds(archive).filter((each) => !lineage.includes(each))) {
        const all = candidates(ofClusters(archive, [id])).filter((each) => each[target.field] <= target.value);
        const point = await findPoint(archive, target, [id]).catch(() => undefined);
        // The listing shows the true end of a window only near the target.
        found.push(...(point ? [point] : all.filter((each) => target.value === Infinity || "files" in each).slice(-1)));
    }
    return found.sort(byAge).slice(-3).reverse();
}

function explainMiss(own: Archive, source: string, target: Target): string {
    const ends = windowEnds(own).map((end) => end[target.field]);
    if (target.value === Infinity) {
        return "the latest writes cannot be restored, because their base is missing";
    }
    if (own.histories.length === 0) {
        return source.startsWith("archive:")
            ? `${source} needs continuous backups, and the store has none of this cluster`
            : `no verified backup matches ${source}`;
    }
    const cause = !ends.some((end) => end <= target.value)
        ? "it is before the oldest base"
        : !ends.some((end) => end > target.value)
          ? "it is after the last time or revision that is known to be archived"
          : "it is in a gap";
    return `${source} is outside the windows that can be restored: ${cause}`;
}

/** The last candidate up to the target, and the first one after it. */
function around(all: Candidate[], { field, value }: Target): Candidate[] {
    const sorted = [...all].sort((a, b) => a[field] - b[field]);
    const after = sorted.filter((each) => each[field] <= value).length;
    return sorted.slice(Math.max(0, after - 1), after + 1);
}

const withFlaws = (message: string, flaws: string[] = []): NotRestorable =>
    new NotRestorable(flaws.length > 0 ? `${message}. In the store, ${flaws.slice(0, 3).join("; ")}` : message);
