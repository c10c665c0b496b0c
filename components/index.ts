/** The library's public API. */
import type { ComponentResourceOptions } from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "./etcd-cluster/settings/types";
import { EtcdCluster as Component } from "./etcd-cluster";

export * from "./etcd-cluster/settings/types";

/** The component, with a fully typed `pod` argument. */
export const EtcdCluster: new (name: string, args?: EtcdClusterArgs, opts?: ComponentResourceOptions) => EtcdCluster =
    Component;
export type EtcdCluster = Component;
