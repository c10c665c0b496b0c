/** Helpers for the Secrets that pods mount as files. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { input, type Options } from "../../settings/options";
import { unforcedMetadata } from "./metadata";

/** Uses `data` instead of `stringData`, so that a refresh reads back exactly what was written. */
const encoded = (value: pulumi.Input<string>) =>
    pulumi.secret(value).apply((text) => Buffer.from(text).toString("base64"));

export function secret(
    options: Options,
    name: pulumi.Input<string>,
    values: Record<string, pulumi.Input<string>>,
    type = "Opaque",
): k8s.core.v1.SecretArgs {
    const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, encoded(value)]));
    return { metadata: unforcedMetadata(options, name), type, data };
}

/** The name of the Secret that holds the root password: the user's own, or the one that the program creates. */
export const rootPasswordSecretName = (options: Options): pulumi.Input<string> =>
    input(options, "rootPasswordSecret") ?? namesOf(options.name).rootPasswordSecret;

export const secretIfSet = (value?: pulumi.Input<string>): pulumi.Output<string> | undefined =>
    value === undefined ? undefined : pulumi.secret(value);
