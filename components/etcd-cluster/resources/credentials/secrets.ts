/** The Secrets with the root password and the key that signs auth tokens. Each key becomes a file in the pods. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { jwtKeyName, namesOf, PASSWORD_KEY } from "../../names";
import type { Options } from "../../settings/options";
import { PREVIOUS_KEY } from "../../settings/topics/credentials";
import { PERMANENT, type Context } from "../shared/context";
import { secret } from "../shared/secret";
import type { Credentials } from ".";

const JWT_KEY = "jwt-key";

export function rootPasswordSecret(
    options: Options,
    password: pulumi.Input<string>,
    previous?: pulumi.Input<string>,
): k8s.core.v1.SecretArgs {
    return secret(options, namesOf(options.name).rootPasswordSecret, {
        [PASSWORD_KEY]: password,
        ...(previous !== undefined && { [PREVIOUS_KEY]: previous }),
    });
}

export function jwtKeySecret(options: Options, key: pulumi.Input<string>): k8s.core.v1.SecretArgs {
    return secret(options, jwtKeyName(options.name, options.jwtKeyGeneration), { [JWT_KEY]: key });
}

export function registerRootPasswordSecret(
    { name, options, parent }: Context,
    { rootPassword, previousRootPassword }: Credentials,
): pulumi.Resource[] {
    if (!rootPassword) {
        return [];
    }
    const secret = rootPasswordSecret(options, rootPassword, previousRootPassword);
    return [new k8s.core.v1.Secret(`${name}-root-password`, secret, { parent, ...PERMANENT })];
}
