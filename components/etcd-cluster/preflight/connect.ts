/** Connects to the API server that the component's Kubernetes provider uses. */
import * as pulumi from "@pulumi/pulumi";

import { resolved, type Options } from "../config/options";
import { known } from "../util/unresolved";
import { apiServerOf, tryRequest, type Connect } from "./api-server";
import { providerSettingsOf } from "./provider-settings";

/** A program's unit tests have no engine, and must not reach a cluster. */
export const hasEngine = (): boolean => pulumi.runtime.getEngine() !== undefined;

export const checksAreOn = async (options: Options): Promise<boolean> =>
    (await known<boolean>(resolved(options, ["preflightChecks"], (plain) => plain.preflightChecks))) ?? false;

/** For a check, which `preflightChecks` can turn off. */
export async function connectFor(options: Options, component: pulumi.Resource): ReturnType<Connect> {
    return (await checksAreOn(options)) ? connectTo(component) : undefined;
}

export async function connectTo(component: pulumi.Resource): ReturnType<Connect> {
    const settings = await providerSettingsOf(component);
    return settings && tryRequest(apiServerOf(settings));
}
