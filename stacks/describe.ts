/** Answers `etcd-cluster migrate from`, which must know the program's cluster before any update has recorded it. */
import * as fs from "fs";

import type * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../components";
import {
    explicitProviderOf,
    known,
    providerSettingsOf,
    SETTINGS,
    type Key,
} from "../components/etcd-cluster/for-stacks";
import { RESOURCE_NAME, type ConfigLayout, type Description } from "./records";

/**
 * Returns a component that is never registered, so that the rest of the program runs until the Outputs have resolved. It gets only
 * `clients`, which shapes its outputs. The other settings may be invalid until the migration has added its own.
 */
export function describeAndExit(
    file: string,
    layout: ConfigLayout,
    args: EtcdClusterArgs,
    opts: pulumi.ComponentResourceOptions,
): EtcdCluster {
    const exited = Promise.resolve().then(async (): Promise<never> => {
        fs.writeFileSync(file, JSON.stringify(await describe(cluster, layout, args)));
        // Exit with a failure, or the preview would list the deletion of every resource that is not registered yet.
        process.exit(1);
    });
    const clients = Object.fromEntries(Object.keys(args.clients ?? {}).map((name) => [name, { admin: true }]));
    const cluster = new EtcdCluster(RESOURCE_NAME, { clients }, { ...opts, dependsOn: exited });
    return cluster;
}

async function describe(cluster: EtcdCluster, layout: ConfigLayout, args: EtcdClusterArgs): Promise<Description> {
    const values: Description["args"] = {};
    for (const key of layout.argumentKeys ?? []) {
        values[key] = await known(args[key as Key]);
    }
    return {
        ...layout,
        name: await known<string>(args.name ?? SETTINGS.name.default),
        namespace: await known<string>(args.namespace ?? SETTINGS.namespace.default),
        provider: await providerSettingsOf(cluster),
        hasDefaultProvider: explicitProviderOf(cluster) === undefined,
        args: values,
    };
}
