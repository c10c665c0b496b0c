/** Gives a hook the manifest of one of the component's own objects. A program may make other objects its children too. */
import type { KubernetesObject, V1StatefulSet } from "@kubernetes/client-node";
import type * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "util";

import { namesOf, OWNER } from "../../names";
import type { Context } from "../../resources/shared/context";
import { known } from "../../util/awaiting";
import { derive } from "../../util/unresolved";

/** The new inputs. Undefined if they are unknown, or those of another object. */
export async function ownManifest<T extends KubernetesObject>(
    { options }: Context,
    { newInputs }: pulumi.ResourceHookArgs,
): Promise<T | undefined> {
    const next = await known<T>(withoutOwner(newInputs));
    return Object.values(namesOf(options.name)).some((own) => own === next?.metadata?.name) ? next : undefined;
}

export const hasTemplateOf = async (inputs: unknown, { spec }: V1StatefulSet): Promise<boolean> =>
    isDeepStrictEqual((await known<V1StatefulSet>(inputs))?.spec?.template, spec?.template);

/** The owner is unknown in some previews, in which the checks must still run. None of them reads it. */
function withoutOwner(inputs: KubernetesObject = {}): object {
    const metadata = derive(inputs.metadata, (plain) => {
        const { [OWNER]: owner, ...annotations } = plain?.annotations ?? {};
        return owner === undefined ? plain : { ...plain, annotations };
    });
    return { ...inputs, metadata };
}
