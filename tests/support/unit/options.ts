import type { EtcdClusterArgs } from "../../../components";
import type { EtcdOptions } from "../../../components/etcd-cluster/settings/options";
import type { PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";

/** The options for arguments that have the public type, but no Outputs. */
export const optionsOf = (args: EtcdClusterArgs): EtcdOptions => resolve(args as PlainArgs);
