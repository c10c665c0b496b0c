/** Migration works only without TLS, and from one source cluster. */
import type { Key } from "../values/setting";
import { conflict, warning, type FeatureCheck } from "./findings";

export const ADOPTION_CHECKS: FeatureCheck[] = [
    conflict(
        ["adopt", "tls"],
        ({ adopt, tls }) => adopt && tls !== "off" && "It requires tls off. Set that, or unset adopt.",
    ),
    conflict(
        ["joinExisting", "tls", "adopt"],
        ({ joinExisting, tls, adopt }) =>
            joinExisting.length > 0 && [
                tls !== "off" && "It requires tls off. Set that, or unset joinExisting.",
                adopt && "It cannot be combined with adopt. Unset one of them.",
            ],
    ),
    conflict(
        ["egress", "joinExisting"],
        ({ egress, joinExisting }) =>
            joinExisting.length > 0 &&
            egress === "restricted" &&
            "That would block the cluster in joinExisting. Set egress to open while joinExisting is set.",
    ),
    conflict(
        ["version", "image", "adopt"],
        ({ adopt, version }) =>
            adopt &&
            !/^3\.[45]\./.test(version) &&
            "adopt upgrades the existing members by at most one minor version. Use 3.4, or 3.5 if the members already run 3.4.",
    ),
    warning(["adopt"], (options) => options.adopt && withoutAuth("adopt")),
    warning(
        ["joinExisting"],
        (options) =>
            options.joinExisting.length > 0 &&
            `${withoutAuth("joinExisting")} Until then the peer port, which has no authentication, is also open to everyone. The new members hold votes of that cluster, so run etcd-cluster migrate back before pulumi destroy.`,
    ),
];

const withoutAuth = (key: Key): string =>
    `${key} is set: if the existing cluster has no auth, anyone who can reach this one can read and write. Give your clients the password, then unset ${key} to enable auth.`;
