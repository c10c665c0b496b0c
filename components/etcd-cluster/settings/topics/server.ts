/** Flags of the etcd server. */
import type { Check } from "../values/checks";
import { parseQuantity } from "../values/quantity";
import { BOOLEAN, RESTARTS, type Settings } from "../values/setting";
import { size } from "../values/scalar-spelling";
import { isFlags } from "../formats/flags";
import { flags } from "../formats/flag-spelling";

const isRequestSize: Check = (value) => {
    const bytes = (typeof value === "string" && parseQuantity(value)) || 0;
    return bytes >= 64 * 2 ** 10 && bytes <= 10 * 2 ** 20;
};

export const SERVER = {
    etcdFlags: {
        kind: "object",
        check: isFlags,
        spelling: flags,
        allowed: "a map of etcd flag names, without leading dashes, to strings",
        defaultText:
            "etcd's defaults, except that `snapshot-count`, `snapshot-catchup-entries` and `max-wals` are sized to fit the memory and the volume",
        fallback: {},
        description: "[etcd flags](docs/production.md#etcd-flags) by name. Flags that the program manages are refused",
        example: { 'etcdFlags["heartbeat-interval"]': "500", 'etcdFlags["election-timeout"]': "5000" },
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
        change: RESTARTS,
    },
    enableV2: {
        ...BOOLEAN,
        default: false,
        description:
            "Also serve [the v2 API](docs/migration.md#the-v2-api), with the same root password. Requires etcd 3.4 or 3.5",
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
