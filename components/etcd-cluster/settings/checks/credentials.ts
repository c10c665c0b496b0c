import { PASSWORD_KEY } from "../../names";
import type { Options } from "../options";
import { CREDENTIALS } from "../topics/credentials";
import { HIDDEN } from "../values/problem";
import type { PlainArgs } from "../values/setting";
import { conflict, presenceConflict, warning, type FeatureCheck, type Findings } from "./findings";

const PASSWORDS = ["rootPassword", "previousRootPassword"] as const;

export const CREDENTIAL_CHECKS: FeatureCheck[] = [
    presenceConflict(
        ["rootPasswordSecretKey", "rootPasswordSecret"],
        (_, { rootPasswordSecretKey: key, rootPasswordSecret }) =>
            rootPasswordSecret === undefined &&
            typeof key === "string" &&
            key !== PASSWORD_KEY &&
            "It requires rootPasswordSecret. Set that, or unset rootPasswordSecretKey.",
    ),
    // With `rootPasswordSecret`, both passwords come from that Secret.
    presenceConflict(
        [...PASSWORDS, "rootPasswordSecret"],
        (_, args) =>
            args.rootPasswordSecret !== undefined &&
            PASSWORDS.map(
                (key) =>
                    args[key] !== undefined && {
                        key,
                        value: HIDDEN,
                        fix: "It cannot be combined with rootPasswordSecret. Unset one of them.",
                    },
            ),
    ),
    conflict(PASSWORDS, invalidRotation),
    warning(
        ["auth", "tlsClientAuth", "clientNamespaces", "clientCidrs"],
        (options) => !options.auth && withoutAuth(options),
    ),
];

/** Once auth is on, the pods can set a password only with etcdctl, which cuts it off at the first space. */
function invalidRotation(_: Options, { rootPassword, previousRootPassword }: PlainArgs): Findings {
    if (previousRootPassword === undefined || rootPassword === undefined) {
        return undefined;
    }
    if (rootPassword.includes(" ")) {
        const allowed = `${CREDENTIALS.rootPassword.allowed}, without spaces during a rotation`;
        return { key: "rootPassword", value: HIDDEN, allowed };
    }
    const fix = "It equals rootPassword. Set rootPassword to the new password, or unset previousRootPassword.";
    return rootPassword === previousRootPassword && { key: "previousRootPassword", value: HIDDEN, fix };
}

function withoutAuth({
    tlsClientAuth,
    clientNamespaces,
    clientCidrs,
}: Options<"tlsClientAuth" | "clientNamespaces" | "clientCidrs">): string {
    const isOpen = clientNamespaces.length + clientCidrs.length === 0;
    const who = `every ${tlsClientAuth ? "certificate holder" : "client"} ${isOpen ? "that can reach the cluster" : clientCidrs.length === 0 ? "in clientNamespaces" : "that the NetworkPolicy admits"}`;
    const advice = isOpen
        ? "Set clientNamespaces to the namespaces of your applications."
        : "Make sure that your network plugin enforces NetworkPolicies.";
    return `auth is false: ${who} can read and write all keys and remove members. ${advice}`;
}
