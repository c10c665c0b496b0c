/** Replays the store's new segments onto a local copy of the database, and compares that copy with the members. */
import * as fs from "fs";

import type { Connection } from "../../etcd-client/connection";
import { replayWork, type History, type Segment } from "../catalogue/histories";
import type { Backup, Moment } from "../catalogue/names";
import { listSince } from "../contents/listing";
import { Damage } from "../contents/segments";
import { withMember } from "../etcd/members";
import type { Leases } from "../replay/leases";
import { Replayer } from "../replay/replayer";
import { PATIENT_TTL, restoreBase, withScratch } from "../replay/scratch";
import { MINUTE, SECOND, workPath } from "../support";
import type { Writer } from "./writer";

const HASH_TIMEOUT = 5 * MINUTE;
const LEASE_SAMPLE = 100;
/** The least work from which `rate` is measured. A shorter replay mostly measures how long its downloads take to start. */
const MEASURED_WORK = 20_000;

/** The keys match, but a lease's TTL on the members differs from its TTL in the archive. */
export class WrongLease extends Error {}

export class Verifier {
    verified?: Moment;
    /** When a verification last passed, even if its copy has been discarded since. */
    passedAt?: number;
    /** The replay speed, in units of `replayWork` per second. */
    rate = 1000;
    private copy?: Moment & { writer: Writer; leases: Leases };
    private readonly directory = workPath("archiver", "copy");

    constructor(private readonly onRead: (segment: Segment) => void) {}

    discardCopy(): void {
        this.copy = undefined;
        this.verified = undefined;
        fs.rmSync(this.directory, { recursive: true, force: true });
    }

    /** Throws a Damage if the store's content is wrong. The copy's etcd runs only during this call. */
    async verify(writer: Writer, newest: Backup): Promise<void> {
        const { history } = writer;
        // A new writer has skipped revisions, or has begun another history.
        if (this.copy?.writer !== writer) {
            this.discardCopy();
            const leases = await restoreBase(newest, this.directory);
            this.copy = { revision: newest.revision, time: newest.time, writer, leases };
        }
        const { copy } = this;
        const { revision: live } = await withMember((etcd) => etcd.position());
        if (live !== copy.revision || live !== this.verified?.revision) {
            await withScratch(this.directory, "patient", copy.leases, async (etcd) => {
                const replayer = await Replayer.on(etcd, copy.leases, checkMembersCompacted);
                // The second pass leaves the members little time to compact beyond the copy.
                await this.catchUp(history, replayer);
                await this.catchUp(history, replayer);
                await compareWithVoters(etcd, replayer, history);
                await withMember((member) => compareLeases(member, etcd, copy.leases));
            });
        }
        this.passedAt = Date.now();
        this.verified = { revision: copy.revision, time: this.passedAt };
    }

    private async catchUp(history: History, replayer: Replayer): Promise<void> {
        const copy = this.copy!;
        const segments = (await listSince(history, copy.time)).segments.filter(({ last }) => last > replayer.revision);
        const to = segments.reduce((end, { last }) => Math.max(end, last), replayer.revision);
        const began = performance.now();
        const [damage] = await replayer.replay(history, segments, to);
        if (damage) {
            // Report the damaged segment now, before the overlapping segment that replaced it is lost too.
            throw damage;
        }
        segments.forEach(this.onRead);
        const work = segments.reduce((sum, segment) => sum + replayWork(segment), 0);
        if (work >= MEASURED_WORK) {
            this.rate = Math.min(10_000, Math.max(500, (work * SECOND) / (performance.now() - began)));
        }
        copy.revision = to;
        copy.time = segments.at(-1)?.time ?? copy.time;
    }
}

/** The copy must not compact beyond the members, or the hashes could not be compared. */
const checkMembersCompacted = (revision: number): Promise<boolean> => withMember((etcd) => etcd.hasCompacted(revision));

/** A majority of the voters must have the copy's hash. They are asked one at a time, because each reads its whole database. */
export async function compareWithVoters(copy: Connection, replayer: Replayer, { clusterId }: History): Promise<void> {
    const { members } = await withMember((etcd) => etcd.call("Cluster/MemberList"));
    const voters = members.filter(({ isLearner }) => !isLearner);
    const outcomes: (boolean | Error)[] = [];
    const isMajority = (outcome: boolean) => outcomes.filter((each) => each === outcome).length > voters.length / 2;
    for (const { clientUrls } of voters) {
        const matches = withMember((etcd) => checkHashMatches(etcd, copy, replayer, clusterId), clientUrls[0]);
        outcomes.push(await matches.catch((error: Error) => error));
        if (isMajority(true)) {
            return;
        }
    }
    if (isMajority(false)) {
        throw new Damage(`the replay differs from the members at revision ${replayer.revision}`);
    }
    throw outcomes.find((each) => each instanceof Error) ?? new Error("the members' hashes differ from each other");
}

/** A hash covers the revisions since the last compaction, so the copy is compacted like the member. */
async function checkHashMatches(
    member: Connection,
    copy: Connection,
    replayer: Replayer,
    clusterId: string,
): Promise<boolean> {
    const { revision } = replayer;
    const position = await member.position();
    // At its compaction revision, etcd returns a hash from before the compaction, unless the request is for the newest (0).
    const requested = position.revision === revision ? 0 : revision;
    const theirs = await member.call("Maintenance/HashKV", { revision: requested }, HASH_TIMEOUT);
    if (position.clusterId !== clusterId || (requested === 0 && Number(theirs.header.revision) !== revision)) {
        throw new Error("the cluster changed during the comparison");
    }
    await replayer.compact(Number(theirs.compactRevision));
    const ours = await copy.call("Maintenance/HashKV", {}, HASH_TIMEOUT);
    await replayer.checkRevision();
    if (Math.max(0, Number(ours.compactRevision)) !== Math.max(0, Number(theirs.compactRevision))) {
        throw new Error("the members compacted during the comparison");
    }
    return ours.hash === theirs.hash;
}

/** Compares a sample of TTLs, which the hash does not cover. A lease without keys is ignored: its ID may have been reused. */
async function compareLeases(member: Connection, copy: Connection, { ttls }: Leases): Promise<void> {
    const hasKeys = async (id: string) =>
        (await copy.call("Lease/LeaseTimeToLive", { id, keys: true })).lastKey.length > 0;
    for (const [id, ours] of [...ttls].slice(-LEASE_SAMPLE)) {
        const theirs = Number((await member.call("Lease/LeaseTimeToLive", { id })).grantedTtl);
        // A member with a longer election timeout raises short TTLs too.
        if (theirs > 0 && Math.max(theirs, PATIENT_TTL) !== Math.max(ours, PATIENT_TTL) && (await hasKeys(id))) {
            throw new WrongLease(`a lease has a TTL of ${theirs} s, but of ${ours} s in the archive`);
        }
    }
}
