/** etcd reads each ETCD_ variable as the flag of the same name, so the scripts do not need to know about flags. */
import type * as pulumi from "@pulumi/pulumi";

import type { OptionsIn } from "../../settings/options";
import { goMemoryLimit, sizedFlags, SIZING_KEYS } from "../../settings/options/sizing";
import { revisionsIn } from "../../settings/topics/storage";
import type { EtcdAuthTokenType } from "../../settings/types/credentials";
import { tokenVariables } from "../credentials/login-tokens";
import { variables, type Variables } from "../pods/variables";
import { etcdVariables } from "./corruption-checks";

export const SERVER_KEYS = [...SIZING_KEYS, "autoCompaction", "authTokenTtl", "enableV2"] as const;

export function serverVariables(
    options: OptionsIn<typeof SERVER_KEYS>,
    tokenType: pulumi.Input<EtcdAuthTokenType>,
): Variables {
    const compacts = options.autoCompaction !== "off";
    const revisions = revisionsIn(options.autoCompaction);
    return [
        ...variables({
            ETCD_QUOTA_BACKEND_BYTES: String(options.quotaBackendBytes),
            // Without a compaction mode and a retention, etcd keeps every revision forever.
            ETCD_AUTO_COMPACTION_MODE: compacts && (revisions ? "revision" : "periodic"),
            ETCD_AUTO_COMPACTION_RETENTION: compacts && (revisions ?? options.autoCompaction),
        }),
        ...tokenVariables(options, tokenType),
        ...(options.enableV2 ? [{ name: "ETCD_ENABLE_V2", value: "true" }] : []),
        ...etcdVariables({ version: options.version, etcdFlags: sizedFlags(options) }),
        { name: "GOMEMLIMIT", value: goMemoryLimit(options) },
    ];
}
