/** Turns revisions into transactions that can be in flight together. */
import { encode, MOD_REVISION, NUL, messageType, type Event } from "../../etcd-client/messages";
import { MAX_REQUEST_BYTES } from "./pipeline";

/** The most steps in flight. etcd passes them to Raft in nearly their order, so about one in a hundred must be sent again. */
const MAX_WAVE = 256;
const REQUEST = messageType("KV/Txn", "Request");

export interface Step {
    revision: number;
    events: Event[];
    /** The granted TTL of each lease. */
    ttls: Record<string, number>;
    request: object;
    /** The encoded request, unless it is too large for a pipeline. */
    encoded?: Buffer;
    /** A comparison that holds after this step, and at no earlier moment of its wave. */
    postcondition?: object;
}

/**
 * Steps that may be sent together. Each is guarded by the postcondition of the previous step, so a step that overtakes another
 * changes nothing, and neither do the steps after it.
 */
export class Wave {
    readonly steps: Step[] = [];
    private readonly putKeys = new Set<string>();

    /** Whether a revision of this size may join the wave. Otherwise it must begin the next wave. */
    accepts(bytes: number): boolean {
        const last = this.steps.at(-1);
        return !last || (Boolean(last.postcondition && last.encoded) && this.steps.length < MAX_WAVE && isSmall(bytes));
    }

    add(revision: number, events: Event[], ttls: Step["ttls"], bytes: number): void {
        const guard = this.steps.at(-1)?.postcondition;
        const request = { compare: guard ? [guard] : [], success: toOperations(events) };
        events.filter(({ isDelete }) => !isDelete).forEach(({ kv }) => this.putKeys.add(kv.key.toString("latin1")));
        const { isDelete, kv } = events.at(-1)!;
        // A deleted key's absence shows nothing if this wave put the key: it may have been absent before the put, too.
        const isConclusive = !isDelete || !this.putKeys.has(kv.key.toString("latin1"));
        const postcondition = { target: MOD_REVISION, key: kv.key, modRevision: isDelete ? 0 : revision };
        const encoded = isSmall(bytes) ? encode(REQUEST, request) : undefined;
        this.steps.push({
            revision,
            events,
            ttls,
            request,
            encoded: encoded && encoded.length <= MAX_REQUEST_BYTES ? encoded : undefined,
            postcondition: isConclusive ? postcondition : undefined,
        });
    }
}

const isSmall = (bytes: number): boolean => bytes <= MAX_REQUEST_BYTES;

const toOperation = ({ isDelete, kv: { key, value, lease } }: Event): object =>
    isDelete ? { remove: { key } } : { put: { key, value, lease } };

/**
 * etcd refuses a transaction that changes a key twice, but overlooks two cases, which a client can therefore have used: a put before
 * a delete in separate nested transactions, and a put after a delete from some key to the end.
 */
function toOperations(events: Event[]): object[] {
    const keys = events.map(({ kv }) => kv.key.toString("latin1"));
    if (new Set(keys).size === keys.length) {
        return events.map(toOperation);
    }
    const putAt = new Map(events.flatMap(({ isDelete }, index) => (isDelete ? [] : [[keys[index]!, index] as const])));
    return events.map((event, index) => {
        // Delete from this key to the end. The deletes of the later keys then find nothing, and add no event.
        const isPutAgain = event.isDelete && (putAt.get(keys[index]!) ?? -1) > index;
        return {
            txn: { success: [isPutAgain ? { remove: { key: event.kv.key, rangeEnd: NUL } } : toOperation(event)] },
        };
    });
}
