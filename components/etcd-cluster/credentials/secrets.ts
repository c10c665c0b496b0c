/** The Secrets with the root password and the key that signs auth tokens. Each key becomes a file in the pods. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { PASSWORD_KEY, PREVIOUS_KEY } from "./settings";
import { jwtKeyName, namesOf } from "../names";
import { secret } from "../shared/secret";

const JWT_KEY = "jwt-key";

export function rootPasswordSecret(
    options: EtcdOptions,
    password: pulumi.Input<string>,
    previous?: pulumi.Input<string>,
): k8s.core.v1.SecretArgs {
    return secret(options, namesOf(options.name).rootPasswordSecret, {
        [PASSWORD_KEY]: password,
        ...(previous !== undefined && { [PREVIOUS_KEY]: previous }),
    });
}

export function jwtKeySecret(options: EtcdOptions, key: pulumi.Input<string>): k8s.core.v1.SecretArgs {
    return secret(options, jwtKeyName(options.name, options.jwtKeyGeneration), { [JWT_KEY]: key });
}
