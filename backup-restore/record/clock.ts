/** The times that the archiver gives to revisions. They must never decrease, because they order the files in the store. */
import { correctionPath, type ClockCorrection, type History } from "../catalogue/histories";
import { TOLERANCE } from "../contents/segments";
import { formatTime, log, MINUTE } from "../support";
import type { Outbox } from "./outbox";

export class Clock {
    private latest = 0;
    /** The last occasion on which the node's clock was behind a time that this or an earlier archiver had used. */
    private correction?: ClockCorrection;
    private recordedIn?: History;

    /** The current time, or the latest one so far if the node's clock was set back. `known` is a time from the store. */
    now(known = 0): number {
        const real = Date.now();
        this.latest = Math.max(this.latest, known, real);
        if (this.latest > real + TOLERANCE && this.latest !== this.correction?.from) {
            this.correction = { from: this.latest, to: real };
            this.recordedIn = undefined;
        }
        return this.latest;
    }

    /** Corrects a past time that seems to be in the future, because it was read before the clock was set back. */
    inPast(time: number): number {
        this.now();
        return time > Date.now() + TOLERANCE ? (this.correction?.to ?? time) : time;
    }

    /** Uploads a .clock file, which tells restores that the history's times are doubtful. Skew of up to a minute is ignored. */
    recordCorrection(history: History, outbox: Outbox): void {
        if (this.now() > Date.now() + MINUTE && this.correction && this.recordedIn !== history) {
            this.recordedIn = history;
            log(`the clock was set back from ${formatTime(this.latest)}. Until then, restore by revision`);
            outbox.add(correctionPath(history, this.correction), Buffer.from("set back\n"), Date.now());
        }
    }
}
