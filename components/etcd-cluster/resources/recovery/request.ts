import type * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import { COPY_NAME } from "../../contract/entry-points";
import type { Context } from "../shared/context";

/** The member itself restores only the snapshot of `migrate from`, whose data and users must arrive unchanged. */
export const needsRestoreJob = (recoverSnapshot?: string): recoverSnapshot is string =>
    recoverSnapshot !== undefined && recoverSnapshot !== COPY_NAME;

export interface Recovery {
    /** The recovery request, while `recoverFrom` or `recoverSnapshot` is set. */
    recovery?: pulumi.Output<string>;
    /** The resource whose replacement repeats the request. */
    nonce?: pulumi.Resource;
}

/**
 * The recovery request, "ORDINAL NONCE" or "ORDINAL NONCE FILE", while `recoverFrom` is set. The nonce lasts as long as
 * the setting: repeating `pulumi up` requests nothing new, but unsetting it and setting it again does. For a restore,
 * FILE is the unique name under which the restore Job (../backup/restore.ts) copies the data to the volume.
 */
export function registerRecoveryRequest({ name, options, parent }: Context): Recovery {
    const { recoverFrom, recoverSnapshot } = options;
    if (recoverFrom === undefined) {
        return {};
    }
    const keepers = { recoverFrom: String(recoverFrom), ...(recoverSnapshot && { recoverSnapshot }) };
    const nonce = new random.RandomString(`${name}-recovery`, { length: 8, special: false, keepers }, { parent });
    const recovery = nonce.result.apply((text) => {
        const file = needsRestoreJob(recoverSnapshot) ? `backup-${text}.db` : recoverSnapshot;
        return [recoverFrom, text, file].filter((part) => part !== undefined).join(" ");
    });
    return { recovery, nonce };
}
