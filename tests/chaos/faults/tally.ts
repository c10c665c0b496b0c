/** Counts the outcomes of a load's operations and keeps the cause of each failure. */
import { Gap } from "../../support/shell/client";
import { clock } from "./history";

/** One count for clients of the client Service, and one for clients that are pinned to a member. */
export interface ByKind {
    balanced: number;
    pinned: number;
}

export interface Figures {
    /** Successful operations, including reads and stream writes. */
    acknowledged: number;
    failed: number;
    /** Failed writes to shared keys whose outcome is unknown. */
    maybe: number;
    /** The longest time in milliseconds without an acknowledged write from any client. */
    gap: number;
    /** Operations that were retried with a new token after a member rejected the old one. A retry is not a failure. */
    renewed: ByKind;
}

/** One failed operation. */
export interface Failure {
    /** The member that the client is pinned to; undefined if it uses the client Service. */
    ordinal?: number;
    /** {@link clock} times. */
    from: number;
    to: number;
    reason: string;
}

export class Tally {
    acknowledged = 0;
    maybe = 0;
    readonly failures: Failure[] = [];
    private readonly renewed: ByKind = { balanced: 0, pinned: 0 };
    private gap = new Gap();
    private ended = false;

    /** `ordinalOf` returns the member that a client is currently pinned to, if any. */
    constructor(private readonly ordinalOf: (client: number) => number | undefined) {}

    get figures(): Figures {
        const { acknowledged, maybe, gap, renewed, failures } = this;
        return { acknowledged, failed: failures.length, maybe, gap: Math.round(gap.longest), renewed: { ...renewed } };
    }

    succeeded(wrote: boolean): void {
        this.acknowledged++;
        if (wrote && !this.ended) {
            this.gap.mark();
        }
    }

    failed(client: number, from: number, error: unknown): void {
        this.failures.push({ ordinal: this.ordinalOf(client), from, to: clock(), reason: reasonOf(error) });
    }

    /** Counts an operation whose token was rejected. */
    renews(client: number): void {
        this.renewed[this.ordinalOf(client) === undefined ? "balanced" : "pinned"]++;
    }

    /** Restarts the gap measurement. Call it once the clients have logged in. */
    watch(): void {
        this.gap = new Gap();
    }

    /** Counts a gap that is still open. Call it when no more writes start: the wait for the last requests is no gap. */
    end(): void {
        if (!this.ended) {
            this.gap.mark();
        }
        this.ended = true;
    }
}

/** Includes the error's cause, where fetch reports connection errors. */
function reasonOf(error: unknown): string {
    const { code, message } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
    return [String(error), code, message].filter(Boolean).join(", ");
}

/** Whether TLS verification failed on either side, according to the error codes of OpenSSL and Node. */
export const isDistrust = ({ reason }: Pick<Failure, "reason">): boolean =>
    /CERT|ERR_TLS|ERR_SSL|EPROTO|SIGNATURE|ALTNAME/.test(reason);

export const isTimeout = ({ reason }: Pick<Failure, "reason">): boolean => /timeout|timed out/i.test(reason);
