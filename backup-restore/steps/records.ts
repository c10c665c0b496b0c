/** What each step of a backup leaves for the next, as a JSON file in the backup's work directory. The steps may run in different containers. */
import * as fs from "fs";
import * as path from "path";

import type { Manifest } from "../catalogue/names";
import type { Agreement, Hash } from "../etcd/hashes";
import { Failure } from "../support";

export interface StepContext {
    directory: string;
    /** Aborted when the pod is terminated. */
    signal?: AbortSignal;
}

export interface BackupRequest {
    /** The end of the backup's name, which separates backups of the same second. It is a pod's UID, or a history's ID. */
    id: string;
    reason: string;
    /** Only an ordinary backup deletes others. The archiver decides about its bases, and a safety backup must not expire the rollback's source. */
    isOrdinary: boolean;
    /** The earliest time for the name, in milliseconds, so that a base sorts after one that is dated in the future. */
    notBefore?: number;
    /** Set if the snapshot is in the directory already, as the data that a rollback has replaced. */
    safetyCopy?: SafetyCopy;
}

export interface Origin {
    clusterId: string;
    /** The member's version, which differs from this pod's while an upgrade waits for the backup. */
    etcdVersion: string;
    /** When the snapshot began, in RFC 3339 format. */
    taken: string;
}

/** The members of a safety copy are gone when it is verified, so they were compared before the writes stopped. */
export interface SafetyCopy extends Origin {
    comparison: Hash & Agreement;
    /** The revision at which the writes stopped. */
    lastRevision: number;
}

export interface SavedSnapshot extends Origin {
    /** The backup's name, without an extension. */
    name: string;
    size: number;
    sha256: string;
    /** That of its newest key. */
    revision: number;
    keys: number;
}

export interface StoredSnapshot extends SavedSnapshot {
    file: string;
    storedSize: number;
    /** Empty without encryption. */
    keyFingerprint: string;
}

/** The manifest of a new backup. docs/backups.md lists its fields, which are a stored format. */
export interface NewManifest extends Required<Manifest>, Omit<StoredSnapshot, "name"> {
    hash: number;
    compactRevision: number;
    proven: string;
    members: number;
    agreed: number;
}

/** By the step that writes it. */
interface Records {
    request: BackupRequest;
    save: SavedSnapshot;
    copy: StoredSnapshot;
    verify: NewManifest;
}

export const recordPath = (directory: string, step: keyof Records): string => path.join(directory, `${step}.json`);

export function writeRecord<S extends keyof Records>(directory: string, step: S, record: Records[S]): void {
    fs.writeFileSync(recordPath(directory, step), `${JSON.stringify(record)}\n`);
}

export function readRecord<S extends keyof Records>(directory: string, step: S): Records[S] {
    if (!fs.existsSync(recordPath(directory, step))) {
        throw new Failure("unproven", `the step ${step} has not passed, so the snapshot gets no manifest`);
    }
    return JSON.parse(fs.readFileSync(recordPath(directory, step), "utf8")) as Records[S];
}
