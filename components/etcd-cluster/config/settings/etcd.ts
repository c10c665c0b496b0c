/** Flags of etcd itself. */
import { isBoolean } from "../validation/checks";
import { isFlags } from "../validation/etcd-flags";
import { RESTARTS, type Settings } from "./setting";

export const ETCD = {
    etcdFlags: {
        kind: "object",
        check: isFlags,
        allowed: "a map of names of etcd's flags, without dashes before them, to texts",
        defaultText:
            "etcd's own, but for `snapshot-count`, `snapshot-catchup-entries` and `max-wals`, which follow memory and volume",
        option: ({ etcdFlags = {} }) => etcdFlags,
        description:
            "[Flags of etcd](docs/clusters.md#flags-of-etcd) by name, such as `heartbeat-interval` (`pulumi config set --path 'etcdFlags[\"heartbeat-interval\"]' 500`); those that the program owns are refused",
        change: RESTARTS,
    },
    enableV2: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description:
            "Whether members also serve [the API of version 2](docs/coming-from-the-yaml.md#the-v2-api), behind the same password. Only etcd 3.4 and 3.5 have it",
        change: RESTARTS,
    },
} satisfies Partial<Settings>;
