/**
 * The tokens that etcd issues for password logins. The default type is fixed when the stack is created, and a Stash
 * remembers it, because a running cluster must never change its type unless the user asks for that.
 */
import * as pulumi from "@pulumi/pulumi";

import { input, resolved, type Options } from "../../settings/options";
import { DEFAULT_TOKEN_TTL } from "../../settings/topics/credentials";
import { EtcdAuthTokenType } from "../../settings/types/credentials";
import { secondsIn } from "../../settings/values/checks";
import { derive } from "../../util/unresolved";
import type { Variables } from "../pods/variables";
import { JWT_KEY_FILE } from "../pods/volumes";
import type { Context } from "../shared/context";
import { remember } from "../shared/remember";

/** The default of a new stack. docs/clients.md gives the reasons. */
export const NEW_TOKEN_TYPE = EtcdAuthTokenType.Simple;

export function registerTokenType(context: Context): pulumi.Output<EtcdAuthTokenType> {
    const { options, parent, history } = context;
    const type = Promise.all([context.isFirst, history]).then(([isFirst, { previousInputs }]) => {
        // Members that join another cluster must have its token type, and the Bitnami chart uses JWTs.
        const first = isFirst
            ? resolved(options, ["joinExisting"], ({ joinExisting }) =>
                  joinExisting.length === 0 ? NEW_TOKEN_TYPE : EtcdAuthTokenType.Jwt,
              )
            : EtcdAuthTokenType.Jwt;
        return pulumi
            .all([remember(context, "token-type", first), input(options, "authTokenType")])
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
    `authTokenType changes to ${type}: while the members restart, password logins may fail, and anyone who can reach the client port can guess a valid token. ${type === "simple" ? "Each member restarts twice, which discards those tokens. " : ""}Restrict access first. See docs/clients.md, 'Change the token type'.`;

/** etcd reads the lifetime of a JWT from ETCD_AUTH_TOKEN, and that of a simple token from ETCD_AUTH_TOKEN_TTL. */
export function tokenVariables(
    { authTokenTtl }: Options<"authTokenTtl">,
    tokenType: pulumi.Input<EtcdAuthTokenType>,
): Variables {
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
