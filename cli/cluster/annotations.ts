/** The objects that the command creates need the stack's `commonAnnotations`, or an admission policy may refuse them. */
import type { V1ObjectMeta } from "@kubernetes/client-node";

import { RESERVED_PREFIX } from "../../components/etcd-cluster/for-cli";

/** The annotations of one of the component's objects, without those of Pulumi and the program. */
export const inheritedAnnotations = ({ annotations = {} }: V1ObjectMeta = {}): Record<string, string> =>
    Object.fromEntries(Object.entries(annotations).filter(([name]) => !RESERVED_PREFIX.test(name)));
