/** Takes a base when a history needs one. It runs the four steps of a backup in this pod, so the archiver creates no Job. */
import { replayWork, type History } from "../catalogue/histories";
import { listHistories } from "../contents/listing";
import { takeBackup } from "../steps/run";
import { DAY, log, MINUTE, SECOND, Timer } from "../support";
import { inDirectory } from "../work-directory";
import { StoreLoss, fetchNewest } from "./audit";
import type { Writer } from "./writer";

/** The replay time that triggers a base: half of the five-minute limit. The rest covers writes during the base, and slow nodes. */
const REPLAY_SECONDS = 150;
/** How long users must stay unchanged before a base is taken, because a rollout changes many users in a row. */
const LOGINS_PAUSE = 10 * SECOND;

export class Bases {
    /** The newest base of the writer's history: when the base began, and the writer's `work` at that time. */
    newest?: { time: number; work: number };
    /** A request for a new base, from the verification or the backlog. Only a base that begins after the request meets it. */
    demand?: { reason: string };
    private writer?: Writer;
    private hasSkipped = false;
    private readonly loginsLimit = new Timer();
    /** Limits the rate of bases after skips. An overloaded recorder skips repeatedly, and each base costs a member a snapshot. */
    private readonly skipLimit = new Timer();

    belongsTo(writer: Writer): boolean {
        return this.writer === writer && this.newest !== undefined && this.demand === undefined;
    }

    /** `rate` is the replay speed, in units of `replayWork` per second. */
    async takeIfNeeded(writer: Writer, rate: number): Promise<void> {
        if (writer !== this.writer) {
            if (writer.history === this.writer?.history && !this.skipLimit.isDue) {
                return;
            }
            this.newest = await findNewest(writer);
            this.hasSkipped = writer.history === this.writer?.history;
            this.writer = writer;
        }
        if (this.newest && this.newest.time > Date.now() + MINUTE) {
            // The clock was set back, and a later change to users must still get a base.
            this.newest.time = Date.now();
        }
        const reason = this.reasonFor(writer, rate);
        if (reason !== undefined) {
            log(`taking a base, because ${reason}`);
            const began = { time: Date.now(), work: writer.work };
            const { demand } = this;
            await takeBase(writer.history, `archive: ${reason}`);
            this.newest = began;
            if (this.demand === demand) {
                this.demand = undefined;
            }
            this.loginsLimit.set(reason === LOGINS_CHANGED ? MINUTE : 0);
            this.skipLimit.set(this.hasSkipped ? MINUTE : 0);
            this.hasSkipped = false;
            log("the base is stored and verified");
        }
    }

    reasonFor({ work, logins }: Pick<Writer, "work" | "logins">, rate: number): string | undefined {
        const { newest } = this;
        if (!newest) {
            // Wait for the first logins file, or it would look like a change after the base.
            return logins && "the store has none that leads to the newest writes";
        }
        if (logins && logins.time > newest.time && Date.now() - logins.time > LOGINS_PAUSE && this.loginsLimit.isDue) {
            return LOGINS_CHANGED;
        }
        if (work - newest.work > rate * REPLAY_SECONDS) {
            return "a replay would take too long";
        }
        // An idle cluster needs a daily base only under a lifecycle rule, which deletes even the last one. Retention needs new bases
        // after writes, because it deletes segments only up to a base.
        const isUseful = work > newest.work || process.env.RETENTION === "bucket";
        return this.demand?.reason ?? (isUseful && Date.now() - newest.time > DAY ? "a day has passed" : undefined);
    }
}

const LOGINS_CHANGED = "users or roles changed";

async function findNewest(writer: Writer): Promise<Bases["newest"]> {
    try {
        const { work } = writer;
        const { bases, segments } = await fetchNewest(writer);
        const later = segments.filter(({ last }) => last > bases[0]!.revision);
        // Round up, because the time in a base's name has no fraction of a second.
        return {
            time: bases[0]!.time + SECOND,
            work: later.reduce((rest, segment) => rest - replayWork(segment), work),
        };
    } catch (error) {
        if (error instanceof StoreLoss) {
            return undefined;
        }
        throw error;
    }
}

const takeBase = ({ id, clusterId }: History, reason: string): Promise<void> =>
    inDirectory(async (directory) => {
        // Bases are ordered by the time in their names, so that time must increase even if the clock was set back.
        const previous = (await listHistories(clusterId)).find((history) => history.id === id)?.bases.at(-1)?.time ?? 0;
        const notBefore = previous > Date.now() ? previous + SECOND : undefined;
        await takeBackup(directory, { id, reason, isOrdinary: false, notBefore });
    });
