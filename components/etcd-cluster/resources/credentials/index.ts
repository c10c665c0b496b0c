/**
 * The values that are generated once and must never change by accident: the root password, the key that signs auth
 * tokens, and the cluster token. Changes to the generators' inputs are ignored, so a new default here cannot regenerate
 * them.
 */
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import { createHmac } from "crypto";

import { jwtKeyName } from "../../names";
import { input } from "../../settings/options";
import type { EtcdClusterArgs } from "../../settings/types";
import { PERMANENT, type Context } from "../shared/context";
import { secretIfSet } from "../shared/secret";

export interface Credentials {
    /** Undefined if the user supplies the password in `rootPasswordSecret`. */
    rootPassword?: pulumi.Output<string>;
    /** The old password, during a rotation. */
    previousRootPassword?: pulumi.Output<string>;
    /** A fingerprint of the new password, during a rotation. It reveals nothing about the password. */
    rotation?: pulumi.Output<string>;
    jwtKey: pulumi.Output<string>;
    initialClusterToken: pulumi.Output<string>;
}

const GENERATOR_INPUTS = ["length", "special", "overrideSpecial", "lower", "upper", "numeric"];

/** Generates the values that the arguments do not supply. All but the cluster token are Pulumi secrets. */
export function registerCredentials({ name, options, parent }: Context, args: EtcdClusterArgs): Credentials {
    const { jwtKeyGeneration } = options;
    const opts = { parent, ignoreChanges: GENERATOR_INPUTS };
    const permanent = { ...opts, ...PERMANENT };
    const jwtKey = new random.RandomPassword(jwtKeyName(name, jwtKeyGeneration), { length: 64, special: false }, opts)
        .result;
    const rootPassword = rootPasswordOf(name, args, permanent);
    const previous = secretIfSet(args.previousRootPassword);
    warnIfUnchanged(name, previous, rootPassword, parent);
    const initialClusterToken = pulumi.output(
        input(options, "initialClusterToken") ??
            new random.RandomString(`${name}-cluster-token`, { length: 32, special: false }, permanent).result,
    );
    return {
        rootPassword: secretIfSet(rootPassword),
        previousRootPassword: previous,
        rotation: previous && rootPassword && fingerprint(rootPassword, jwtKey),
        jwtKey: pulumi.secret(jwtKey),
        initialClusterToken,
    };
}

/** Setting `previousRootPassword` alone does not regenerate the password, which is easy to miss. */
function warnIfUnchanged(
    name: string,
    previous: pulumi.Output<string> | undefined,
    next: pulumi.Output<string> | undefined,
    parent: pulumi.Resource,
): void {
    pulumi.all([previous, next]).apply(([oldPassword, newPassword]) => {
        if (oldPassword !== undefined && oldPassword === newPassword) {
            const command = `pulumi up --replace '**:RandomPassword::${name}-root-password'`;
            void pulumi.log.warn(
                `previousRootPassword equals the current root password, so nothing is rotated. Set rootPassword to a new password, or generate one with ${command}`,
                parent,
            );
        }
    });
}

function rootPasswordOf(
    name: string,
    { rootPassword, rootPasswordSecret }: EtcdClusterArgs,
    opts: pulumi.CustomResourceOptions,
): pulumi.Output<string> | undefined {
    if (rootPasswordSecret !== undefined) {
        return undefined;
    }
    return pulumi.output(
        rootPassword ?? new random.RandomPassword(`${name}-root-password`, { length: 32, special: false }, opts).result,
    );
}

/** An HMAC under a random key, so that a reader cannot test password guesses against it. */
function fingerprint(password: pulumi.Output<string>, key: pulumi.Output<string>): pulumi.Output<string> {
    return pulumi.unsecret(
        pulumi.all([password, key]).apply(([text, secret]) => createHmac("sha256", secret).update(text).digest("hex")),
    );
}
