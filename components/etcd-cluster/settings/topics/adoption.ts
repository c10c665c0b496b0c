/** The settings for a migration from a running cluster. */
import { isHost, isListOf, type Check } from "../values/checks";
import { address } from "../values/scalar-spelling";
import { BOOLEAN, RESTARTS, type Settings } from "../values/setting";

const isPlainUrl: Check = (value) => {
    const [, host, port] = (typeof value === "string" && /^http:\/\/([^/]+):([1-9]\d{0,4})$/.exec(value)) || [];
    return isHost(host) && Number(port) < 65_536;
};

export const ADOPTION = {
    adopt: {
        ...BOOLEAN,
        default: false,
        description:
            "[Adopt a running StatefulSet](docs/migration.md#adopt-the-statefulset) of the same name, with its data. Auth stays unchanged until you unset this",
        details: "It must run etcd 3.3 or later without TLS. Requires `tls: off`",
        needs: { tls: "off", version: "3.5.37" },
        change: `${RESTARTS}; unsetting it enables auth`,
    },
    joinExisting: {
        kind: "texts",
        check: isListOf(isPlainUrl, 9),
        spelling: address,
        allowed: "a list of at most 9 member URLs such as http://etcd-0.etcd-headless.old.svc.cluster.local:2379",
        fallback: [],
        description:
            "Client URLs of a running etcd cluster to [join instead of bootstrapping](docs/migration.md#migrate-without-downtime). Auth stays unchanged until you unset this",
        details:
            "List all members. The new members get that cluster's data and users, so `rootPassword` must be its root password. Requires `tls: off`. A cluster that has already bootstrapped never joins another",
        examples: [["http://etcd-0.etcd.old.svc:2379"], ["http://etcd-1.etcd.old.svc:2379"]],
        needs: { tls: "off" },
        change: `${RESTARTS}; while it is set, the peer port is open to everyone and \`pulumi destroy\` is refused`,
    },
} satisfies Partial<Settings>;
