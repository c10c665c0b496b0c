/** What a member's pod knows about itself. Reading it needs neither a login nor a quorum, and changes nothing. */
import { X509Certificate } from "crypto";

import { attempt } from "../../components/etcd-cluster/for-cli";

export const DATA_ROOT = "/var/run/etcd";
/** etcd's WAL needs this much of the volume; scripts/lib/snapshot.sh has the same figure. */
export const RESERVE_BYTES = 144 * 2 ** 20;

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

export interface PodReport {
    /** The content of the scripts' status file; see parseReason. It is stale while the pod is Ready. */
    status: string;
    /** The time since the status last changed. */
    statusSeconds?: number;
    /** Whether the current etcd process has finished starting. */
    wasUp?: boolean;
    /** Absent while etcd does not run. */
    metrics?: Metrics;
    /** Whether the member is a voter and can confirm a quorum. Alarm CORRUPT does not affect this. */
    hasQuorum: boolean;
    hasData: boolean;
    /** Whether the data is that of a member that never became a voter. */
    isJoining: boolean;
    /** The cluster ID and the recovery generation that the volume records. */
    clusterId?: string;
    generation?: string;
    freeBytes: number;
    /** Quarantined data, which any restore may delete. */
    spareBytes?: number;
    /** The directories of earlier restores, which only the restore of a backup deletes. */
    leftoverBytes?: number;
    /** The size of an uploaded snapshot file, which only the next upload replaces. */
    uploadBytes?: number;
    certificateBegins?: Date;
    certificateEnds?: Date;
    /** The expiry of the CA that signed the member's certificate. */
    caEnds?: Date;
    /** The Unix time on the pod's node. Requests expire by the cluster's clock, not by that of the user's machine. */
    time: number;
}

/** Must also work in the pods of earlier versions. It exits early on a hung disk, where any access to the volume would block. */
export const REPORT_SCRIPT = `
echo "time $(date -u +%s)"
sed 's/^/status /' /state/stalled 2>/dev/null && exit 0
get() { timeout "$1" wget -Y off -q -O - "http://127.0.0.1:2381/$2" 2>/dev/null; }
metrics=$(get 10 metrics | grep -E '^etcd_(server_(id|version|is_le|has_leader|proposals_)|mvcc_db_total|debugging_mvcc_current)')
echo "$metrics"
case $metrics in *'has_leader 1'*) get 5 'readyz?exclude=data_corruption' >/dev/null && echo quorum ;; esac
sed 's/^/status /' /state/status 2>/dev/null
stat -c 'status-time %Y' /state/status 2>/dev/null
[ -e /state/auth-verified ] && echo was-up
cd ${DATA_ROOT} && df -Pk . | awk 'NR == 2 { print "free", $4 }'
du -sk set-aside 2>/dev/null | awk '{ print "spare", $1 }'
du -sk incoming* backup-*.db/ 2>/dev/null | awk '{ sum += $1 } END { print "leftover", sum + 0 }'
stat -c 'upload %s' snapshot.db 2>/dev/null
ls default.etcd/member/wal/*.wal >/dev/null 2>&1 && echo data
[ -e joining ] && echo joining
for file in cluster-id life; do [ -s $file ] && echo "$file $(cat $file)"; done
[ -z "\${TLS_DIR:-}" ] || sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' "$TLS_DIR/tls.crt" "$TLS_DIR/ca.crt"
exit 0`;

export function parseReport(text: string): PodReport {
    const lines = text.split("\n");
    const value = (key: string) => lines.find((line) => line.startsWith(`${key} `))?.slice(key.length + 1);
    const number = (key: string) => Number(value(key) ?? 0);
    const label = (key: string) => lines.find((line) => line.startsWith(`${key}{`))?.split('"')[1];
    const id = label("etcd_server_id");
    // A damaged certificate must not hide the rest of the report.
    const [own, ...others] = (text.match(/-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----/g) ?? []).map(
        (block) => attempt(() => new X509Certificate(block)),
    );
    // A bundle may also hold an expired copy of the issuing CA.
    const issuers = others.filter((each) => each && own?.checkIssued(each)).map((each) => new Date(each!.validTo));
    const role = number("etcd_server_is_leader") ? "leader" : number("etcd_server_is_learner") ? "learner" : "follower";
    const metrics = (): Metrics => ({
        id: id!,
        role,
        hasLeader: number("etcd_server_has_leader") === 1,
        version: label("etcd_server_version") ?? "-",
        raftIndex: Math.max(
            number("etcd_server_proposals_committed_total"),
            number("etcd_server_proposals_applied_total"),
        ),
        revision: number("etcd_debugging_mvcc_current_revision"),
        dbSize: number("etcd_mvcc_db_total_size_in_bytes"),
        dbInUse: number("etcd_mvcc_db_total_size_in_use_in_bytes"),
    });
    return {
        status: lines.flatMap((line) => /^status (.*)/.exec(line)?.[1] ?? []).join("\n"),
        statusSeconds: value("status-time") ? number("time") - number("status-time") : undefined,
        wasUp: lines.includes("was-up"),
        metrics: id === undefined ? undefined : metrics(),
        hasQuorum: lines.includes("quorum"),
        hasData: lines.includes("data"),
        isJoining: lines.includes("joining"),
        clusterId: value("cluster-id"),
        generation: value("life"),
        freeBytes: number("free") * 1024,
        spareBytes: number("spare") * 1024,
        leftoverBytes: number("leftover") * 1024,
        uploadBytes: number("upload"),
        certificateBegins: own && new Date(own.validFrom),
        certificateEnds: own && new Date(own.validTo),
        caEnds: issuers.sort((a, b) => +b - +a)[0],
        time: number("time"),
    };
}
