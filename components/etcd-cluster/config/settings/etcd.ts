/** Flags of the etcd server. */
import { flags } from "../normalize/maps";
import { isBoolean } from "../validation/checks";
import { isFlags } from "../validation/etcd-flags";
import { RESTARTS, type Settings } from "./setting";

export const ETCD = {
    etcdFlags: {
        kind: "object",
        check: isFlags,
        spelling: flags,
        allowed: "a map of etcd flag names, without leading dashes, to strings",
        defaultText:
            "etcd's defaults, except that `snapshot-count`, `snapshot-catchup-entries` and `max-wals` are sized to fit the memory and the volume",
        option: ({ etcdFlags = {} }) => etcdFlags,
        description: "[etcd flags](docs/production.md#etcd-flags) by name. Flags that the program manages are refused",
        example: { 'etcdFlags["heartbeat-interval"]': "500", 'etcdFlags["election-timeout"]': "5000" },
        change: RESTARTS,
    },
    enableV2: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description:
            "Also serve [the v2 API](docs/migration.md#the-v2-api), with the same root password. Requires etcd 3.4 or 3.5",
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
