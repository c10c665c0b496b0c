// The stack's program: one etcd cluster, configured by `pulumi config`.
import { EtcdCluster } from "./components";
import { onClusterOfStack } from "./stacks/cluster-of-stack";
import { clusterArgs } from "./stacks/config";
import { warnIfUnhealthy } from "./stacks/health";

// The resource name is constant. If it followed the `name` setting, changing that would create a second cluster instead of
// failing.
const cluster = onClusterOfStack((opts) => new EtcdCluster("etcd", clusterArgs(), opts));
warnIfUnhealthy(cluster);

export const endpoint = cluster.endpoint;
export const endpoints = cluster.endpoints;
// Pulumi warns about an undefined output on every run, so these default to "".
export const externalEndpoint = cluster.externalEndpoint.apply((url) => url ?? "");
export const externalEndpoints = cluster.externalEndpoints;
export const caCert = cluster.caCert.apply((pem) => pem ?? "");
export const rootPasswordSecret = cluster.rootPasswordSecret;
export const rootPassword = cluster.rootPassword.apply((password) => password ?? "");
export const initialClusterToken = cluster.initialClusterToken;
export const backups = cluster.backups.apply((where) => where ?? "");
export const statefulSet = cluster.statefulSet;
export const namespace = cluster.namespace;
