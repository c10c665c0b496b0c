// The stack's program: one etcd cluster, configured by `pulumi config`.
import { etcdStack } from "./stacks";

export = etcdStack().outputs;
