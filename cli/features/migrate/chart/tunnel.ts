/** What a migration reads through `kubectl port-forward`. etcdctl would need space in the pod for a snapshot. */
import * as http from "http";
import * as https from "https";
import { text } from "stream/consumers";

import type { Connection } from "../../../../etcd-client/connection";
import { downloadSnapshot } from "../../../backups/snapshot-file";
import { tlsOptions, withMember, type Access } from "../../../cluster/connection";
import type { View } from "../../../cluster/view";
import { newSnapshotName } from "../../../support/local-file";

const STALL_MS = 60_000;

export function fetchMetrics(access: Access, { url }: Connection): Promise<string> {
    const options = { ...tlsOptions(access), signal: AbortSignal.timeout(STALL_MS) };
    return new Promise((resolve, reject) => {
        (access.tls ? https : http)
            .get(`${url}/metrics`, options, (answer) => resolve(text(answer)))
            .on("error", reject);
    });
}

/** Saves the new members' data in the working directory, and returns the file's name. */
export async function saveOwnSnapshot(view: View): Promise<string> {
    const file = newSnapshotName(view.cluster.name);
    await withMember(view, (etcd) => downloadSnapshot(etcd, file));
    return file;
}
