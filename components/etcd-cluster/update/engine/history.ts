/** What the engine knows about earlier runs, which it passes only to the component's hooks. */
import type * as pulumi from "@pulumi/pulumi";

import type { History } from "../../resources/shared/context";
import { unwrap } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import type { Extension, Hooks } from "./extension";

export function watchHistory(name: string): Extension & { of(component: pulumi.Resource): Promise<History> } {
    const hooks: Hooks = {};
    const reported = new Promise<Omit<History, "urn">>((resolve) => {
        hooks.beforeCreate = [resourceHook(`${name}-new`, () => resolve({ isNew: true }))];
        hooks.beforeUpdate = [
            resourceHook(`${name}-history`, async ({ oldInputs = {} }) =>
                resolve({ isNew: false, previousInputs: await unwrap(oldInputs) }),
            ),
        ];
    });
    // Once the component is registered, its hooks have run. An unchanged component runs none.
    const of = async (component: pulumi.Resource): Promise<History> => {
        const urn = await new Promise<string>((resolve) => component.urn.apply(resolve));
        return { urn, ...(await Promise.race([reported, { isNew: false }])) };
    };
    return { hooks, of };
}

/** The component records this input, so that the first update of an older stack always has `previousInputs`, which lack it. */
export const FORMAT_INPUT = { format: 6 };

/**
 * A component stops being new as soon as it is recorded, and a first update may be killed right then, before it has remembered its
 * defaults. Such a stack has no cluster-state ConfigMap yet. One that has lost the ConfigMap has remembered its defaults long ago.
 */
export const isFirstUpdate = ({ isNew, previousInputs }: History, lacksClusterState = false): boolean =>
    isNew || (lacksClusterState && (previousInputs === undefined || "format" in previousInputs));
