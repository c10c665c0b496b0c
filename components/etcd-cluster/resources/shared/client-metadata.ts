/** Adds a client's own labels and annotations to its Secrets. */
import type * as pulumi from "@pulumi/pulumi";

import { SECRET_METADATA, type ClientLayout } from "../../settings/formats/clients";
import { respelled } from "../../settings/values/respell";
import { derive } from "../../util/unresolved";
import type { Metadata } from "./metadata";

type Field = keyof typeof SECRET_METADATA;

/** The client's entries override the common ones. A field that the client does not set stays as it is. */
export function withClientMetadata<T extends Pick<Metadata, Field>>(common: T, client: Pick<ClientLayout, Field>): T {
    const merged = (field: Field): pulumi.Input<object> =>
        derive({ shared: common[field] as unknown, own: client[field] }, ({ shared, own }) => ({
            ...(shared as object | undefined),
            // The layout has the Outputs as the user gave them, so their values are not normalized yet.
            ...(respelled(own, SECRET_METADATA[field]) as object),
        }));
    return {
        ...common,
        ...(client.labels && { labels: merged("labels") }),
        ...(client.annotations && { annotations: merged("annotations") }),
    };
}
