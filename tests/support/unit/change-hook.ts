// Runs the component's guards on a change from one set of arguments to another, as the engine does before an update.
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import type { Recorded } from "../../../components/etcd-cluster/resources/shared/context";
import { frozenInputs, refusals, refuseFrozenChanges } from "../../../components/etcd-cluster/update/guards";
import { warningsDuring } from "./mocks";
import { validated } from "./validation";

/** The outputs of the previous update. A failed one leaves none. */
export const SUCCEEDED = { version: "3.7.5" };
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
    const { callback } = refuseFrozenChanges("etcd", async () => ({}));
    try {
        return { warnings: await warningsDuring(async () => callback(change)) };
    } catch (error) {
        return { refusal: (error as Error).message, warnings: [] };
    }
}

/** The refusals of immutable settings, for recorded inputs. */
export const immutableRefusals = (before: Recorded, after: Recorded): string[] =>
    refusals({ before, after, succeeded: true, outputs: {}, kubectl: "", cleanup: "" });
