/** Refuses two new components of one program whose objects would have the same names. The API server knows neither of them yet. */
import * as pulumi from "@pulumi/pulumi";

import type { Context } from "../../resources/shared/context";
import { known } from "../../util/awaiting";
import { redacted } from "../../util/redact";
import { monitorAddress } from "../../util/sdk-internals";
import { explicitProviderOf, providerSettingsOf } from "../api/provider-settings";

/** The URN of the component that has claimed each place. */
const claims = new Map<string, string>();

export async function refuseSameName(
    { options, parent, secrets }: Context,
    namespace: string,
    urn: string,
): Promise<void> {
    // With the Automation API, one process runs many programs. Each run has its own resource monitor.
    const run = [monitorAddress(), pulumi.getProject(), pulumi.getStack()];
    const kubernetes = (await providerSettingsOf(parent)) ?? (await known(explicitProviderOf(parent)?.urn));
    const place = JSON.stringify([run, kubernetes, namespace, options.name]);
    const first = claims.get(place) ?? urn;
    claims.set(place, first);
    if (first !== urn) {
        const both = [first, urn].map((each) => each.split("::").at(-1)).sort();
        const error = `refused: the components ${both.join(" and ")} both have the name ${options.name} in namespace ${namespace}, so their objects would collide. Give each its own argument name, such as name: "etcd-orders".`;
        throw new Error(redacted(error, await secrets));
    }
}
