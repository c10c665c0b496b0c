/**
 * What a member's pod reports about itself. scripts/member/for-cli/report.sh prints it as lines of `KEY VALUE`, where a key is the
 * name of a field. A value of several lines repeats its key, a true one is `yes`, and one that is false or unknown is left out.
 */
import { parseCertificates } from "../util/certificates";
import { parseSample, type Sample } from "./samples";
import { CONTRACT_VERSION } from "./version";

export type { Histogram, Sample } from "./samples";

export interface PodReport extends EtcdReport {
    /** What the scripts are doing, in the format of reason-codes.ts. It is stale while the pod is Ready. */
    status: string;
    /** The time since the status last changed. */
    statusSeconds?: number;
    /** Whether the current etcd process has finished starting. */
    wasUp?: boolean;
    hasData: boolean;
    /** Whether the data is that of a member that never became a voter. */
    isJoining: boolean;
    /** The cluster ID and the recovery generation that the volume records. */
    clusterId?: string;
    generation?: string;
    /** The nonces of the rollbacks whose replaced data is still on the volume. */
    safetyCopies?: string[];
    freeBytes: number;
    /** The counters of the current etcd process over the last minutes, oldest first. */
    samples?: Sample[];
    certificateBegins?: Date;
    certificateEnds?: Date;
    /** The expiry of the CA that signed the member's certificate. */
    caEnds?: Date;
    /** The Unix time on the pod's node. Requests expire by the cluster's clock, not by that of the user's machine. */
    time: number;
}

export interface EtcdReport {
    /** Absent while etcd does not run. */
    metrics?: Metrics;
    /** Whether the member is a voter and can confirm a quorum. Alarm CORRUPT does not affect this. */
    hasQuorum: boolean;
}

/** The record has these as lines of etcd's /metrics. */
export interface Metrics {
    id: string;
    role: "leader" | "follower" | "learner";
    hasLeader: boolean;
    version: string;
    /** The last committed entry that this member knows of. */
    raftIndex: number;
    revision: number;
    /** In bytes. */
    dbSize: number;
    dbInUse: number;
}

/** The record has `certificates` in place of their dates: the member's own in PEM, and then the CAs. */
type Key = Exclude<keyof PodReport, keyof Expiries> | "certificates" | "version";
type Expiries = Pick<PodReport, "certificateBegins" | "certificateEnds" | "caEnds">;

function valueOf(record: string, key: Key): string | undefined {
    const lines = record.split("\n").filter((line) => line.startsWith(`${key} `));
    return lines.length === 0 ? undefined : lines.map((line) => line.slice(key.length + 1)).join("\n");
}

/** Undefined unless the text is a record of this contract version. */
export function parseReport(record: string): PodReport | undefined {
    const text = (key: Key) => valueOf(record, key);
    const number = (key: Key) => Number(text(key) ?? 0);
    if (number("version") !== CONTRACT_VERSION) {
        return undefined;
    }
    return {
        time: number("time"),
        status: text("status") ?? "",
        statusSeconds: text("statusSeconds") === undefined ? undefined : number("statusSeconds"),
        wasUp: text("wasUp") === "yes",
        hasData: text("hasData") === "yes",
        isJoining: text("isJoining") === "yes",
        clusterId: text("clusterId"),
        generation: text("generation"),
        safetyCopies: text("safetyCopies")?.split("\n"),
        freeBytes: number("freeBytes"),
        samples: text("samples")?.split("\n").map(parseSample),
        ...parseEtcdReport(record),
        ...parseExpiries(text("certificates") ?? ""),
    };
}

export const parseEtcdReport = (record: string): EtcdReport => ({
    metrics: parseMetrics(valueOf(record, "metrics") ?? ""),
    hasQuorum: valueOf(record, "hasQuorum") === "yes",
});

function parseMetrics(text: string): Metrics | undefined {
    const lines = text.split("\n");
    const number = (name: string) => Number(lines.find((line) => line.startsWith(`${name} `))?.split(" ")[1] ?? 0);
    const label = (name: string) => lines.find((line) => line.startsWith(`${name}{`))?.split('"')[1];
    const id = label("etcd_server_id");
    if (id === undefined) {
        return undefined;
    }
    return {
        id,
        role: number("etcd_server_is_leader") ? "leader" : number("etcd_server_is_learner") ? "learner" : "follower",
        hasLeader: number("etcd_server_has_leader") === 1,
        version: label("etcd_server_version") ?? "-",
        raftIndex: Math.max(
            number("etcd_server_proposals_committed_total"),
            number("etcd_server_proposals_applied_total"),
        ),
        revision: number("etcd_debugging_mvcc_current_revision"),
        dbSize: number("etcd_mvcc_db_total_size_in_bytes"),
        dbInUse: number("etcd_mvcc_db_total_size_in_use_in_bytes"),
    };
}

export function parseExpiries(pem: string): Expiries {
    // A damaged certificate must not hide the rest of the report.
    const [own, ...others] = parseCertificates(pem);
    // A bundle may also hold an expired copy of the issuing CA.
    const issuers = others.filter((each) => each && own?.checkIssued(each)).map((each) => new Date(each!.validTo));
    return {
        certificateBegins: own && new Date(own.validFrom),
        certificateEnds: own && new Date(own.validTo),
        caEnds: issuers.sort((a, b) => +b - +a)[0],
    };
}
