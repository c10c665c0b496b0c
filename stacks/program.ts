/** The stack's program: one etcd cluster that `pulumi config` configures, and that `etcd-cluster` can rotate and migrate. */
import * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../components";
import { COMPONENT_TYPE, withHooks } from "../components/etcd-cluster/for-stacks";
import { givenArguments, mergeArguments } from "./arguments";
import { clusterArgs } from "./config";
import { conversionGuard, readConversions } from "./conversion-guard";
import { describeAndExit } from "./describe";
import { warnIfUnhealthy } from "./health";
import { withNamedContext } from "./named-context";
import { DESCRIPTION_FILE, RESOURCE_NAME, type ConfigLayout } from "./records";

export interface EtcdStackSettings {
    /** Arguments that the program supplies, such as Outputs of its other resources. The config must not set the same keys. */
    args?: EtcdClusterArgs;
    /** The program's own config keys. Any other key that is not a setting is reported as a misspelling. */
    ownKeys?: string[];
    /** The prefix of the settings, as in `pulumi config set etcd:replicas 5`. By default, the project's name. */
    configNamespace?: string;
}

type Optional = "externalEndpoint" | "caCert" | "rootPassword" | "backups";

/** The component's outputs, with an empty string in place of undefined. */
export type EtcdStackOutputs = Omit<EtcdCluster, keyof pulumi.ComponentResource | Optional | "version"> &
    Record<Optional, pulumi.Output<string>>;

export interface EtcdStack {
    cluster: EtcdCluster;
    /** The stack outputs that the manual reads. Export them from the program. */
    outputs: EtcdStackOutputs;
}

/**
 * Creates an etcd cluster from the stack's config. It refuses a new stack that names no Kubernetes context, and warns if members are unready
 * after an update. Call it once in a program. `opts` are the resource options of the EtcdCluster.
 */
export function etcdStack(settings: EtcdStackSettings = {}, opts: pulumi.ComponentResourceOptions = {}): EtcdStack {
    const { args, ownKeys = [], configNamespace, ...unknown } = settings;
    if (Object.keys(unknown).length > 0) {
        throw new pulumi.RunError(
            `etcdStack takes args, ownKeys and configNamespace, but not ${Object.keys(unknown).join(", ")}. Call it as etcdStack({ args: { replicas: 5 } }, { provider }).`,
        );
    }
    const config = new pulumi.Config(configNamespace);
    const given = givenArguments(args);
    const configured = clusterArgs(config, ownKeys);
    const conversions = readConversions(config.name, configured);
    const argumentKeys = Object.keys(given).sort();
    const layout: ConfigLayout = { configNamespace, ...(argumentKeys.length > 0 && { argumentKeys }) };

    const descriptionFile = process.env[DESCRIPTION_FILE];
    if (descriptionFile !== undefined && pulumi.runtime.isDryRun()) {
        return withOutputs(describeAndExit(descriptionFile, layout, { ...configured, ...given }, opts));
    }
    const merged = mergeArguments(config.name, configured, given, ownKeys);
    const guard = conversionGuard(conversions);
    const guarded = withInputs(withHooks(opts, guard.hooks), { configLayout: layout, ...guard.inputs });
    const cluster = withNamedContext((all) => new EtcdCluster(RESOURCE_NAME, merged, all), guarded);
    warnIfUnhealthy(cluster);
    return withOutputs(cluster);
}

/** Adds to the component's recorded inputs, which `etcd-cluster` and the hooks of the next update read. */
function withInputs(opts: pulumi.ComponentResourceOptions, inputs: pulumi.Inputs): pulumi.ComponentResourceOptions {
    const record: pulumi.ResourceTransformation = (resource) =>
        resource.type === COMPONENT_TYPE && resource.name === RESOURCE_NAME
            ? { props: { ...resource.props, ...inputs }, opts: resource.opts }
            : undefined;
    return { ...opts, transformations: [...(opts.transformations ?? []), record] };
}

/** Pulumi warns about an undefined stack output on every run. */
const orEmpty = (output: pulumi.Output<string | undefined>): pulumi.Output<string> =>
    output.apply((text) => text ?? "");

function withOutputs(cluster: EtcdCluster): EtcdStack {
    const outputs: EtcdStackOutputs = {
        endpoint: cluster.endpoint,
        endpoints: cluster.endpoints,
        externalEndpoint: orEmpty(cluster.externalEndpoint),
        externalEndpoints: cluster.externalEndpoints,
        caCert: orEmpty(cluster.caCert),
        clients: cluster.clients,
        clientService: cluster.clientService,
        rootPasswordSecret: cluster.rootPasswordSecret,
        rootPassword: orEmpty(cluster.rootPassword),
        initialClusterToken: cluster.initialClusterToken,
        backups: orEmpty(cluster.backups),
        statefulSet: cluster.statefulSet,
        namespace: cluster.namespace,
    };
    return { cluster, outputs };
}
