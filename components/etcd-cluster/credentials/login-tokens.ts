/**
 * The tokens that etcd issues for password logins. The default type is fixed when the stack is created, and a Stash
 * remembers it, because a running cluster must never change its type unless the user asks for that.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { EtcdAuthTokenType } from "../args";
import type { EtcdOptions } from "../config/options";
import { resolved } from "../config/outputs";
import { DEFAULT_TOKEN_TTL } from "./settings";
import { secondsIn } from "../config/checks";
import type { Context } from "../shared/context";
import type { History } from "../shared/history";
import { JWT_KEY_FILE } from "../pods/volumes";
import { derive } from "../util/unresolved";

/** The default of a new stack. docs/clients.md gives the reasons. */
export const NEW_TOKEN_TYPE = EtcdAuthTokenType.Simple;

export function registerTokenType(
    { name, options, parent }: Context,
    history: Promise<History>,
): pulumi.Output<EtcdAuthTokenType> {
    const type = history.then(({ isNew, previousInputs }) => {
        // Members that join another cluster must have its token type, and the Bitnami chart uses JWTs.
        const input = isNew
            ? resolved(options, ({ joinExisting }) =>
                  joinExisting.length === 0 ? NEW_TOKEN_TYPE : EtcdAuthTokenType.Jwt,
              )
            : EtcdAuthTokenType.Jwt;
        const stash = new pulumi.Stash(`${name}-token-type`, { input }, { parent, ignoreChanges: ["input"] });
        return pulumi
            .all([stash.output as pulumi.Output<EtcdAuthTokenType>, options.authTokenType])
            .apply(([fallback, chosen]) => {
                const desired = chosen ?? fallback;
                if (previousInputs && (previousInputs.authTokenType ?? fallback) !== desired) {
                    void pulumi.log.warn(changeWarning(desired), parent);
                }
                return desired;
            });
    });
    return pulumi.output(type);
}

/** A member with simple tokens derives a token without a random part from each login at a member with JWTs. */
const changeWarning = (type: EtcdAuthTokenType): string =>
    `authTokenType changes to ${type}: while the members restart, password logins may fail, and anyone who can reach the client port can guess a valid token${type === "simple" ? ", until the members are restarted a second time" : ""}. Restrict access first. See docs/clients.md, 'Change the token type'.`;

/** etcd reads the lifetime of a JWT from the first variable, and that of a simple token from the second. */
export function tokenVariables(
    { authTokenTtl }: EtcdOptions,
    tokenType: pulumi.Input<EtcdAuthTokenType>,
): k8s.types.input.core.v1.EnvVar[] {
    const variable = (name: string, valueOf: (type: EtcdAuthTokenType, seconds: number) => string) => ({
        name,
        value: derive(tokenType, (type: EtcdAuthTokenType) =>
            valueOf(type, secondsIn(authTokenTtl ?? DEFAULT_TOKEN_TTL[type])),
        ),
    });
    return [
        variable("ETCD_AUTH_TOKEN", (type, seconds) =>
            type === "jwt" ? `jwt,sign-method=HS256,priv-key=${JWT_KEY_FILE},ttl=${seconds}s` : type,
        ),
        variable("ETCD_AUTH_TOKEN_TTL", (_, seconds) => String(seconds)),
    ];
}
