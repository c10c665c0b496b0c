/** etcd reads each ETCD_ variable as the flag of the same name, so the scripts do not need to know about flags. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { Options, OptionsIn } from "../config/options";
import type { EtcdAuthTokenType } from "../credentials/args";
import { tokenVariables } from "../credentials/login-tokens";
import { revisionsIn } from "../storage/settings";
import { etcdVariables } from "./corruption-checks";
import { goMemoryLimit, sizedFlags, SIZING_KEYS } from "./sizing";

export const SERVER_KEYS = [...SIZING_KEYS, "autoCompaction", "authTokenTtl", "enableV2"] as const;

export function serverVariables(
    options: OptionsIn<typeof SERVER_KEYS>,
    tokenType: pulumi.Input<EtcdAuthTokenType>,
): k8s.types.input.core.v1.EnvVar[] {
    return [
        { name: "ETCD_QUOTA_BACKEND_BYTES", value: String(options.quotaBackendBytes) },
        ...compaction(options),
        ...tokenVariables(options, tokenType),
        ...(options.enableV2 ? [{ name: "ETCD_ENABLE_V2", value: "true" }] : []),
        ...etcdVariables({ version: options.version, etcdFlags: sizedFlags(options) }),
        { name: "GOMEMLIMIT", value: goMemoryLimit(options) },
    ];
}

/** Without these variables, etcd keeps every revision forever. */
function compaction({ autoCompaction }: Options<"autoCompaction">): k8s.types.input.core.v1.EnvVar[] {
    const revisions = revisionsIn(autoCompaction);
    return autoCompaction === "off"
        ? []
        : [
              { name: "ETCD_AUTO_COMPACTION_MODE", value: revisions ? "revision" : "periodic" },
              { name: "ETCD_AUTO_COMPACTION_RETENTION", value: revisions ?? autoCompaction },
          ];
}
