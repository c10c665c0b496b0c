/** Picks the changes of one key, or of the keys below a prefix, out of a revision's events. */
import { decodeEvent, type Event } from "./messages";
import { hasPrefix } from "./ranges";

export interface KeyFilter {
    key: Buffer;
    isPrefix: boolean;
}

/** The key and the value are in base64. */
export interface KeyChange {
    revision: number;
    /** In milliseconds. Only the archive has times. */
    time?: number;
    key: string;
    /** Absent for a deletion. */
    value?: string;
    lease?: string;
}

/** Decoding every event would take several times as long, so the bytes are searched first. */
export const matchingEvents = (events: Buffer[], { key, isPrefix }: KeyFilter): Event[] =>
    events
        .filter((event) => event.includes(key))
        .map(decodeEvent)
        .filter(({ kv }) => (isPrefix ? hasPrefix(kv.key, key) : kv.key.equals(key)));

export const toKeyChange = ({ isDelete, kv }: Event, time?: number): KeyChange => ({
    revision: Number(kv.modRevision),
    time,
    key: kv.key.toString("base64"),
    value: isDelete ? undefined : kv.value.toString("base64"),
    lease: kv.lease === "0" ? undefined : kv.lease,
});
