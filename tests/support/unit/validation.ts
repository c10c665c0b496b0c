// Runs the component's validation without registering anything.
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import type { EtcdOptions } from "../../../components/etcd-cluster/settings/options";
import { validate } from "../../../components/etcd-cluster/update/arguments/awaited";
import { logWarnings } from "../../../components/etcd-cluster/update/arguments/warnings";
import { optionsOf } from "./options";

/** The options for these arguments. Throws if they are invalid. */
export function validated(args: EtcdClusterArgs): EtcdOptions {
    validate(args);
    return optionsOf(args);
}

/** The warnings for plain arguments, which are logged at once. */
export function warningsOf(args: EtcdClusterArgs): string[] {
    const { warn } = pulumi.log;
    const warnings: string[] = [];
    Object.assign(pulumi.log, { warn: async (text: string) => void warnings.push(text) });
    try {
        logWarnings({ options: validated(args), parent: {} as pulumi.Resource, secrets: Promise.resolve([]) }, args);
        return warnings;
    } finally {
        Object.assign(pulumi.log, { warn });
    }
}
