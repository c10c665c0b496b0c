import { flags } from "../formats/flag-spelling";
import { isFlags } from "../formats/flags";
import type { Check } from "../values/checks";
import { parseQuantity } from "../values/quantity";
import { size } from "../values/scalar-spelling";
import { BOOLEAN, RESTARTS, STRING_MAP, type Settings } from "../values/setting";

const isRequestSize: Check = (value) => {
    const bytes = (typeof value === "string" && parseQuantity(value)) || 0;
    return bytes >= 64 * 2 ** 10 && bytes <= 10 * 2 ** 20;
};

export const SERVER = {
    etcdFlags: {
        kind: "object",
        type: STRING_MAP,
        check: isFlags,
        spelling: flags,
        allowed: "a map of etcd flag names, without leading dashes, to strings",
        defaultText:
            "etcd's defaults, except that `snapshot-count`, `snapshot-catchup-entries` and `max-wals` are sized to fit the memory and the volume",
        fallback: {},
        description: "[etcd flags](docs/production.md#etcd-flags) by name. Flags that the program manages are refused",
        details:
            "Write the names without leading dashes. An error names the setting to use instead of a flag, or the flag's name in this version. Members have different flags during a rollout",
        examples: [{ "heartbeat-interval": "500", "election-timeout": "5000" }, { "log-level": "warn" }],
        change: RESTARTS,
    },
    maxRequestSize: {
        kind: "text",
        check: isRequestSize,
        spelling: size,
        allowed: "a Kubernetes quantity from 64Ki to 10Mi",
        defaultText: "etcd's 1.5 MiB",
        description:
            "Size of the largest put or transaction. For small values, set `64Ki` for faster writes and restarts",
        details:
            "A Kubernetes quantity from 64Ki to 10Mi (`--max-request-bytes`). The raft log is sized for entries this large, so with a small limit, a restarted member catches up from the log instead of receiving the whole database",
        examples: ["64Ki", "1Mi"],
        change: RESTARTS,
    },
    enableV2: {
        ...BOOLEAN,
        default: false,
        description:
            "Also serve [the v2 API](docs/migration.md#the-v2-api), with the same root password. Requires etcd 3.4 or 3.5",
        details:
            "It has separate keys and users, and no anonymous access. etcd 3.6 does not start if v2 data exists, and backups do not include that data",
        needs: { version: "3.5.37" },
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
