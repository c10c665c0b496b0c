/** Migration from a running cluster. */
import { address } from "../config/spelling/scalars";
import { isBoolean, isListOf, isPlainUrl } from "../config/checks";
import { RESTARTS, type Settings } from "../config/setting";

export const MIGRATION = {
    adopt: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description:
            "[Adopt a running StatefulSet](docs/migration.md#adopt-the-statefulset) of the same name, with its data. Auth stays unchanged until you unset this",
        change: `${RESTARTS}; unsetting it enables auth`,
    },
    joinExisting: {
        kind: "texts",
        check: isListOf(isPlainUrl, 9),
        spelling: address,
        allowed: "a list of at most 9 member URLs such as http://etcd-0.etcd-headless.old.svc.cluster.local:2379",
        defaultText: "none",
        option: ({ joinExisting = [] }) => joinExisting,
        description:
            "Client URLs of a running etcd cluster to [join instead of bootstrapping](docs/migration.md#migrate-without-downtime). Auth stays unchanged until you unset this",
        change: `${RESTARTS}; the peer port is open to everyone while it is set`,
    },
} satisfies Partial<Settings>;
