// Runs the component's guards on a change from one set of arguments to another, as the engine does before an update.
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { frozenInputs, refuseFrozenChanges } from "../../../components/etcd-cluster/validation/changes";
import { warningsDuring } from "./mocks";
import { validated } from "./validation";

/** The outputs of the previous update. A failed one leaves none. */
export const SUCCEEDED = { version: "3.6.16" };
export const FAILED = {};

export interface Verdict {
    /** Undefined if the change is allowed. */
    refusal?: string;
    warnings: string[];
}

/** Throws if either set of arguments is invalid by itself. */
export async function verdictOn(before: EtcdClusterArgs, after: EtcdClusterArgs, outputs: object): Promise<Verdict> {
    const [oldInputs, newInputs] = [before, after].map((args) => frozenInputs(args, validated(args)));
    const change = { urn: "urn:etcd", oldInputs, newInputs, oldOutputs: outputs } as unknown as pulumi.ResourceHookArgs;
    const { callback } = refuseFrozenChanges("etcd");
    try {
        return { warnings: await warningsDuring(async () => callback(change)) };
    } catch (error) {
        return { refusal: (error as Error).message, warnings: [] };
    }
}
