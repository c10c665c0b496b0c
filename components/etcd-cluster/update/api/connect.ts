/** Connects to the API server that the component's Kubernetes provider uses. */
import * as pulumi from "@pulumi/pulumi";

import { resolved, type Options } from "../../settings/options";
import { known } from "../../util/awaiting";
import { apiServerOf, tryRequest, type Connect } from "./api-server";
import { providerSettingsOf, providerValuesOf } from "./provider-settings";

/** A program's unit tests have no engine, and must not reach a cluster. */
export const hasEngine = (): boolean => pulumi.runtime.getEngine() !== undefined;

export const checksAreOn = async (options: Options): Promise<boolean> =>
    (await known<boolean>(resolved(options, ["preflightChecks"], (plain) => plain.preflightChecks))) ?? false;

/** Connects for a preflight check. Undefined if `preflightChecks` is off. */
export async function connectFor(options: Options, component: pulumi.Resource): ReturnType<Connect> {
    if (!(await checksAreOn(options))) {
        return undefined;
    }
    const api = await connectTo(component);
    if (!api) {
        await warnOfSkippedChecks(component);
    }
    return api;
}

const SKIPPED_CHECKS =
    "the preflight checks are skipped, because the program cannot connect with the Kubernetes provider's settings. Nothing checks for a second owner, for kept volumes, or that the old members have left before joinExisting is removed. Check its kubeconfig and context, or set preflightChecks to false to accept this.";

const warned = new WeakSet<pulumi.Resource>();

async function warnOfSkippedChecks(component: pulumi.Resource): Promise<void> {
    const values = await providerValuesOf(component);
    // The update knows the settings that a preview does not, and runs the checks. Rendering has a warning of its own.
    const isExpected = values === undefined ? pulumi.runtime.isDryRun() : Boolean(values.renderYamlToDirectory);
    if (!isExpected && !warned.has(component)) {
        warned.add(component);
        // A message about the component would wait for its registration, which waits for this hook.
        await pulumi.log.warn(SKIPPED_CHECKS);
    }
}

export async function connectTo(component: pulumi.Resource): ReturnType<Connect> {
    const settings = await providerSettingsOf(component);
    return settings && tryRequest(apiServerOf(settings));
}
