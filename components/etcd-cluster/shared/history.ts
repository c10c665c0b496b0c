/** What the engine knows about earlier runs. It tells that only to the component's hooks. */
import type * as pulumi from "@pulumi/pulumi";

import type { Recorded } from "../config/guard";
import { resourceHook } from "../util/hooks";
import { unwrap } from "../util/unresolved";
import type { Extension, Hooks } from "./extension";

export interface History {
    /** The component's URN. Its Output would depend on all of the component's children. */
    urn: string;
    /** Whether this run creates the component. */
    isNew: boolean;
    /** The inputs that the previous `pulumi up` recorded. Undefined if the component is new or its inputs are unchanged. */
    previousInputs?: Recorded;
}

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
