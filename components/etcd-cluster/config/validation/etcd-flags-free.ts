/** Flags of etcd that a user may set, by the minor lines that have them, with the values that are taken. */
import { isInteger, isOneOf, isText } from "./checks";

/** Minor lines that have a flag. */
const ALL = ["3.4", "3.5", "3.6", "3.7"];
const UNTIL_36 = ["3.4", "3.5", "3.6"];
const FROM_35 = ["3.5", "3.6", "3.7"];
const ONLY_35_36 = ["3.5", "3.6"];
const FROM_36 = ["3.6", "3.7"];

export interface Flag {
    lines: string[];
    /** `line`: the minor line of the version that is to get it. */
    check: (value: unknown, line: string) => boolean;
    allowed: string;
}

type Kind = Omit<Flag, "lines">;

const integer = (low: number, high: number, why = ""): Kind => ({
    check: (value) => isText(/^(0|[1-9]\d{0,14})$/)(value) && isInteger(low, high)(Number(value)),
    allowed: `an integer from ${low} to ${high}${why}`,
});
const oneOf = (...values: string[]): Kind => ({ check: isOneOf(values), allowed: values.join(" or ") });
const text = (pattern: RegExp, allowed: string): Kind => ({ check: isText(pattern, 2000), allowed });

const BOOLEAN = oneOf("true", "false");
const DURATION = text(/^((\d{1,6}(\.\d{1,3})?)(ms|s|m|h)){1,4}$/, "a duration such as 500ms, 5s or 1h30m");
/** With others that are 0 etcd turns something off; without this one it does not start. */
const POSITIVE = text(/^(?=.*[1-9])((\d{1,6}(\.\d{1,3})?)(ms|s|m|h)){1,4}$/, "a duration above 0 such as 30s or 1h30m");
/** The volume is sized for five of etcd's log files. */
const FILES = integer(1, 5, ", as many as the volume has room for");
const ENTRIES = integer(100, 1_000_000);
const NAMES = text(/^[A-Za-z0-9*._:/,[\]-]+$/, "names of hosts or origins, with commas between them, or *");
/** Each pod asks its own etcd. */
const HOSTS = text(
    /^(?=(.*,)?(\*|127\.0\.0\.1)(,|$))[A-Za-z0-9*._:,[\]-]+$/,
    "names of hosts, with commas between them, 127.0.0.1 among them; or *",
);
const PLAIN = text(/^[A-Za-z0-9._:/-]+$/, "a word of A-Z a-z 0-9 . _ : / -");

/** Go's names of cipher suites, but for those that are broken. */
const SUITES = [
    ...["AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305_SHA256"],
    ...["ECDHE_ECDSA", "ECDHE_RSA", "RSA"].flatMap((key) =>
        [
            ...["AES_128_CBC_SHA", "AES_128_CBC_SHA256", "AES_256_CBC_SHA", "AES_128_GCM_SHA256", "AES_256_GCM_SHA384"],
            ...(key === "RSA" ? [] : ["CHACHA20_POLY1305_SHA256"]),
        ].map((cipher) => `${key}_WITH_${cipher}`),
    ),
].map((suite) => `TLS_${suite}`);
const CIPHERS: Kind = {
    check: (value) => typeof value === "string" && value.split(",").every((name) => SUITES.includes(name)),
    allowed: "names of Go's cipher suites, with commas between them, such as TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
};

/** Feature gates, by the first minor line that has them: etcd does not start with one that it does not know. */
const GATES: Record<string, string> = {
    AllAlpha: "3.6",
    AllBeta: "3.6",
    CompactHashCheck: "3.6",
    FastLeaseKeepAlive: "3.7",
    InitialCorruptCheck: "3.6",
    LeaseCheckpoint: "3.6",
    LeaseCheckpointPersist: "3.6",
    SetMemberLocalAddr: "3.6",
    StopGRPCServiceOnDefrag: "3.6",
    TxnModeWriteWithSharedBuffer: "3.6",
};
const FEATURES: Kind = {
    check: (value, line) =>
        typeof value === "string" &&
        value.split(",").every((gate) => {
            const [, name] = /^(\w+)=(true|false)$/.exec(gate) ?? [];
            const since = name === undefined ? undefined : GATES[name];
            return since !== undefined && since <= line;
        }),
    allowed: `Name=true or Name=false, with commas between them, of ${Object.keys(GATES).join(", ")}`,
};

/** These have another name, with experimental- before it, in the lines before 3.6, and in 3.6 both. */
const GROWN_UP: Record<string, [old: string[], kind: Kind]> = {
    "bootstrap-defrag-threshold-megabytes": [ONLY_35_36, integer(1, 1_000_000)],
    "compact-hash-check-time": [ONLY_35_36, POSITIVE],
    "compaction-batch-limit": [UNTIL_36, integer(1, 1_000_000)],
    "compaction-sleep-interval": [ONLY_35_36, DURATION],
    "corrupt-check-time": [UNTIL_36, DURATION],
    "distributed-tracing-address": [ONLY_35_36, PLAIN],
    "distributed-tracing-instance-id": [ONLY_35_36, PLAIN],
    "distributed-tracing-sampling-rate": [ONLY_35_36, integer(0, 1_000_000, " of a million")],
    "distributed-tracing-service-name": [ONLY_35_36, PLAIN],
    "downgrade-check-time": [ONLY_35_36, DURATION],
    "enable-distributed-tracing": [ONLY_35_36, BOOLEAN],
    "snapshot-catchup-entries": [ONLY_35_36, ENTRIES],
    "warning-apply-duration": [UNTIL_36, DURATION],
    "warning-unary-request-duration": [["3.6"], DURATION],
    "watch-progress-notify-interval": [UNTIL_36, DURATION],
};

/** Switches that are feature gates from 3.6 on. */
export const GATED = [
    "experimental-compact-hash-check-enabled",
    "experimental-enable-lease-checkpoint",
    "experimental-enable-lease-checkpoint-persist",
    "experimental-initial-corrupt-check",
    "experimental-stop-grpc-service-on-defrag",
    "experimental-txn-mode-write-with-shared-buffer",
];
const SINCE_34 = /lease-checkpoint|initial-corrupt/;

const of = (lines: string[], kinds: Record<string, Kind>): [string, Flag][] =>
    Object.entries(kinds).map(([name, kind]) => [name, { lines, ...kind }]);

export const FREE = new Map<string, Flag>([
    ...of(ALL, {
        "backend-batch-interval": DURATION,
        "backend-batch-limit": integer(1, 1_000_000),
        // A login takes twice as long with each; the scripts wait 5 s for an answer.
        "bcrypt-cost": integer(4, 12, ", as a login takes twice as long with each"),
        "cipher-suites": CIPHERS,
        cors: NAMES,
        "election-timeout": integer(100, 10_000, " in milliseconds, since the scripts wait no longer for an answer"),
        "enable-grpc-gateway": { check: isOneOf(["true"]), allowed: "true, as user root gets its password through it" },
        "grpc-keepalive-interval": DURATION,
        "grpc-keepalive-min-time": DURATION,
        "grpc-keepalive-timeout": DURATION,
        "heartbeat-interval": integer(10, 2_000, " in milliseconds"),
        "host-whitelist": HOSTS,
        "initial-election-tick-advance": BOOLEAN,
        "log-level": oneOf("debug", "info", "warn", "error"),
        logger: oneOf("zap"),
        "max-concurrent-streams": integer(16, 4_294_967_295),
        "max-request-bytes": integer(65_536, 10_485_760, ", the most that etcd advises"),
        "max-snapshots": FILES,
        "max-txn-ops": integer(128, 100_000),
        "max-wals": FILES,
        metrics: oneOf("basic", "extensive"),
        "snapshot-count": ENTRIES,
        "tls-max-version": oneOf("TLS1.2", "TLS1.3"),
        "tls-min-version": oneOf("TLS1.2", "TLS1.3"),
    }),
    ...of(["3.4"], { "experimental-backend-bbolt-freelist-type": oneOf("array", "map") }),
    ...of(FROM_35, {
        "backend-bbolt-freelist-type": oneOf("array", "map"),
        // 3.4 has it as well, and panics with it when Go 1.22 or later built it.
        "enable-pprof": BOOLEAN,
        "raft-read-timeout": DURATION,
        "raft-write-timeout": DURATION,
        "socket-reuse-address": BOOLEAN,
    }),
    ...of(FROM_36, { "feature-gates": FEATURES, "log-format": oneOf("json", "console") }),
    ...GATED.flatMap((name) => of(SINCE_34.test(name) ? UNTIL_36 : ONLY_35_36, { [name]: BOOLEAN })),
    ...Object.entries(GROWN_UP).flatMap(([name, [old, kind]]) => [
        ...of(FROM_36, { [name]: kind }),
        ...of(old, { [`experimental-${name}`]: kind }),
    ]),
]);
