/**
 * How the command and its restore Job talk. The Job prepares the data, and publishes a plan. The command then writes the request of
 * requests.ts, and only that lets the Job change anything.
 */
import type { ListedPoint } from "../../../backup-restore/contract";

export const RESTORE_CONTAINER = "place";

/**
 * `status` prints a `RestoreStatus`, and shows the Job that the command still runs. `receive` takes the snapshot file from standard
 * input.
 */
export type RestoreStep = "status" | "receive";

/** The shell's arguments for a step. */
export const restoreScript = (request: string, step: RestoreStep): string[] => [
    "/scripts/backup/for-cli.sh",
    request,
    step,
];

/** The variables that the command sets in its copy of a template. */
export interface RestoreVariables {
    RECOVERY: string;
    /** `backup:SELECTOR`, `archive:SELECTOR` or `upload:BYTES`. */
    SOURCE: string;
    SOURCE_USERS: "yes" | "no";
    /** `own` leaves `recoverStore` out. */
    STORES?: "own";
}

/** Where the keys that a restore replaces are kept. It is `none` unless a cluster with keys serves. */
export type Safety = "store" | "file" | "none";

interface Amount {
    keys: number;
    /** The size of the database. */
    bytes: number;
}

/** What the Job has found in data that it has restored and tested. */
export interface PreparedRestore extends Amount {
    /** The name of the backup or point, or of a file's hash. */
    name: string;
    /** Absent for a file. */
    source?: ListedPoint;
    /** The name of a newer point in the stack's own store, which belongs to another cluster ID than the source. */
    newer?: string;
    confirmation: string;
    safety: Safety;
    /** Present if the cluster serves. */
    current?: Amount & { revision: number };
    /** The users other than root and those of `clients`. */
    users: { from: "source" | "cluster"; coming: string[]; leftOut: string[] };
}

export interface RestoreStatus {
    /** What the Job waits for from the command. */
    needs: "nothing" | "file" | "confirmation";
    /** What it does meanwhile, for people to read. */
    doing?: string;
    prepared?: PreparedRestore;
}

/** The record has KEY VALUE on each line, and a later line overrides an earlier one. Undefined if it was cut short. */
export function parseRestoreStatus(record: string): RestoreStatus | undefined {
    const pairs = record.split("\n").map((line) => /^(\S*) ?(.*)/s.exec(line)!.slice(1));
    const facts = Object.fromEntries(pairs) as Record<string, string | undefined>;
    if (facts.end !== "yes") {
        return undefined;
    }
    const needs = (facts.needs ?? "nothing") as RestoreStatus["needs"];
    return { needs, doing: facts.doing, prepared: facts.confirmation === undefined ? undefined : parsePrepared(facts) };
}

function parsePrepared(facts: Record<string, string | undefined>): PreparedRestore {
    const number = (key: string) => Number(facts[key]);
    const names = (key: string) => JSON.parse(facts[key] ?? "[]") as string[];
    const current = {
        keys: number("current-keys"),
        bytes: number("current-bytes"),
        revision: number("current-revision"),
    };
    return {
        name: facts.name!,
        source: facts.source === undefined ? undefined : (JSON.parse(facts.source) as ListedPoint),
        newer: facts.newer?.split(" ")[0],
        confirmation: facts.confirmation!,
        safety: facts.safety as Safety,
        keys: number("keys"),
        bytes: number("bytes"),
        current: facts["current-keys"] === undefined ? undefined : current,
        users: {
            from: facts["users-from"] as "source" | "cluster",
            coming: names("users-coming"),
            leftOut: names("users-left-out"),
        },
    };
}
