/** The etcd flags that a user may set, with their valid values and the minor versions that have them. */
import { isInteger, isOneOf, isText, type Check } from "../values/checks";
import { duration, milliseconds } from "../values/durations";
import type { Spelling } from "../values/scalar-spelling";

/** Sets of minor versions (release lines). */
const ALL = ["3.4", "3.5", "3.6", "3.7"];
const UNTIL_36 = ["3.4", "3.5", "3.6"];
const FROM_35 = ["3.5", "3.6", "3.7"];
const ONLY_35_36 = ["3.5", "3.6"];
const FROM_36 = ["3.6", "3.7"];

export interface Flag {
    lines: string[];
    /** `line` is the minor version that will run with the flag. */
    check: ((value: unknown, line: string) => boolean) & Pick<Check, "choices">;
    spelling?: Spelling;
    allowed: string;
}

type Kind = Omit<Flag, "lines">;

const integer = (low: number, high: number, why = ""): Kind => ({
    check: (value) => isText(/^(0|[1-9]\d{0,14})$/)(value) && isInteger(low, high)(Number(value)),
    allowed: `an integer from ${low} to ${high}${why}`,
});
const oneOf = (...values: string[]): Kind => ({ check: isOneOf(values), allowed: values.join(" or ") });
const text = (pattern: RegExp, allowed: string): Kind => ({ check: isText(pattern, 2000), allowed });
const period = (pattern: RegExp, allowed: string): Kind => ({ ...text(pattern, allowed), spelling: duration });
const inMilliseconds = (low: number, high: number, why = ""): Kind => ({
    ...integer(low, high, ` milliseconds${why}`),
    spelling: milliseconds,
});

const BOOLEAN = oneOf("true", "false");
const DURATION = period(/^((\d{1,6}(\.\d{1,3})?)(ms|s|m|h)){1,4}$/, "a duration such as 500ms, 5s or 1h30m");
/** For most durations, 0 disables a feature. With the flags of this kind, etcd would fail to start. */
const POSITIVE = period(
    /^(?=.*[1-9])((\d{1,6}(\.\d{1,3})?)(ms|s|m|h)){1,4}$/,
    "a duration above 0 such as 30s or 1h30m",
);
/** The volume is sized for at most five WAL files. */
const FILES = integer(1, 5, ", so that the files fit the volume");
const ENTRIES = integer(100, 1_000_000);
const NAMES = text(/^[A-Za-z0-9*._:/,[\]-]+$/, "a comma-separated list of hosts or origins, or *");
/** The scripts reach their own etcd at 127.0.0.1. */
const HOSTS = text(
    /^(?=(.*,)?(\*|127\.0\.0\.1)(,|$))[A-Za-z0-9*._:,[\]-]+$/,
    "a comma-separated list of hosts that includes 127.0.0.1, or *",
);
const PLAIN = text(/^[A-Za-z0-9._:/-]+$/, "a string of A-Z a-z 0-9 . _ : / -");

/** Go's cipher suites, without the broken ones. */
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
    allowed: "a comma-separated list of Go cipher suites such as TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
};

/** The minor version that introduced each feature gate. etcd does not start with an unknown gate. */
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
    allowed: `a comma-separated list of GATE=true or GATE=false, with gates that this etcd version has: ${Object.keys(GATES).join(", ")}`,
};

/** These flags have the prefix experimental- before 3.6. etcd 3.6 accepts both names. */
const GRADUATED: Record<string, [old: string[], kind: Kind]> = {
    "bootstrap-defrag-threshold-megabytes": [ONLY_35_36, integer(1, 1_000_000)],
    "compact-hash-check-time": [ONLY_35_36, POSITIVE],
    "compaction-batch-limit": [UNTIL_36, integer(1, 1_000_000)],
    "compaction-sleep-interval": [ONLY_35_36, DURATION],
    "corrupt-check-time": [UNTIL_36, DURATION],
    "distributed-tracing-address": [ONLY_35_36, PLAIN],
    "distributed-tracing-instance-id": [ONLY_35_36, PLAIN],
    "distributed-tracing-sampling-rate": [ONLY_35_36, integer(0, 1_000_000, " (samples per million)")],
    "distributed-tracing-service-name": [ONLY_35_36, PLAIN],
    "downgrade-check-time": [ONLY_35_36, DURATION],
    "enable-distributed-tracing": [ONLY_35_36, BOOLEAN],
    "snapshot-catchup-entries": [ONLY_35_36, ENTRIES],
    "warning-apply-duration": [UNTIL_36, DURATION],
    "warning-unary-request-duration": [["3.6"], DURATION],
    "watch-progress-notify-interval": [UNTIL_36, DURATION],
};

/** Boolean flags that became feature gates in 3.6. */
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

export const ALLOWED_FLAGS = new Map<string, Flag>([
    ...of(ALL, {
        "backend-batch-interval": DURATION,
        "backend-batch-limit": integer(1, 1_000_000),
        // The scripts wait 5 s for a login.
        "bcrypt-cost": integer(4, 12, ", because each step doubles the time of a login"),
        "cipher-suites": CIPHERS,
        cors: NAMES,
        "election-timeout": inMilliseconds(100, 50_000, ", etcd's maximum"),
        "enable-grpc-gateway": {
            check: isOneOf(["true"]),
            allowed: "true, because the scripts set the root password through the gateway",
        },
        "grpc-keepalive-interval": DURATION,
        "grpc-keepalive-min-time": DURATION,
        "grpc-keepalive-timeout": DURATION,
        "heartbeat-interval": inMilliseconds(10, 10_000),
        "host-whitelist": HOSTS,
        "initial-election-tick-advance": BOOLEAN,
        "log-level": oneOf("debug", "info", "warn", "error"),
        logger: oneOf("zap"),
        "max-concurrent-streams": integer(16, 4_294_967_295),
        "max-request-bytes": integer(65_536, 10_485_760, ", etcd's recommended maximum"),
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
        // 3.4 has this flag too, but panics with it when built with Go 1.22 or later.
        "enable-pprof": BOOLEAN,
        "raft-read-timeout": DURATION,
        "raft-write-timeout": DURATION,
        "socket-reuse-address": BOOLEAN,
    }),
    ...of(FROM_36, { "feature-gates": FEATURES, "log-format": oneOf("json", "console") }),
    ...GATED.flatMap((name) => of(SINCE_34.test(name) ? UNTIL_36 : ONLY_35_36, { [name]: BOOLEAN })),
    ...Object.entries(GRADUATED).flatMap(([name, [old, kind]]) => [
        ...of(FROM_36, { [name]: kind }),
        ...of(old, { [`experimental-${name}`]: kind }),
    ]),
]);
