/** Where the data of a new stack comes from that begins as a part of a running cluster. */
import { isBoolean, isListOf, isPlainUrl } from "../validation/checks";
import { RESTARTS, type Settings } from "./setting";

export const TAKEOVER = {
    adopt: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description:
            "One-shot: takes over a running StatefulSet of this name that was [made by hand](docs/coming-from-the-yaml.md), with its data. Auth stays as it is until this is taken out again",
        change: `${RESTARTS}; taking it out turns auth on`,
    },
    joinExisting: {
        kind: "texts",
        check: isListOf(isPlainUrl, 9),
        allowed: "a list of at most 9 URLs of members, such as http://etcd-0.etcd-headless.old.svc.cluster.local:2379",
        defaultText: "none",
        option: ({ joinExisting = [] }) => joinExisting,
        description:
            "One-shot: client URLs of a running etcd that the members join, [instead of forming a cluster](docs/coming-from-bitnami.md#without-a-stop). Auth stays as it is until this is taken out again",
        change: `${RESTARTS}, and opens the peer port to everybody as long as it is set`,
    },
} satisfies Partial<Settings>;
