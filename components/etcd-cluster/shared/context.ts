import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";

/** What every feature needs in order to register its resources. */
export interface Context {
    /** The component's Pulumi name, which prefixes resource names. Kubernetes objects are named after `options.name`. */
    name: string;
    options: EtcdOptions;
    parent: pulumi.Resource;
}
