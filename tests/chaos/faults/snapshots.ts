/** Takes snapshots under load, and copies them to the member that will restore them. */
import * as fs from "fs";
import * as path from "path";

import { must } from "../../../tools/support/run";
import { typedIn } from "../../support/runbook";
import { clock } from "./history";
import type { World } from "./world";

/** Takes a snapshot while clients write. Returns the start and end times. */
export async function takeSnapshot({ stack, view }: World, file: string): Promise<[number, number]> {
    const env: NodeJS.ProcessEnv = { ...process.env, ETCDCTL_USER: "root", ETCDCTL_PASSWORD: view.password };
    const ca = String((await stack.outputs()).caCert);
    if (ca) {
        env.ETCDCTL_CACERT = `${file}.ca`;
        fs.writeFileSync(env.ETCDCTL_CACERT, ca);
    }
    const begun = clock();
    await must(["etcdctl", "--endpoints", view.endpoints[0]!, "snapshot", "save", file], { env });
    return [begun, clock()];
}

/** Copies the file as it is, because `etcd-cluster snapshot upload` would refuse a damaged one. It must be named snapshot.db. */
export async function putSnapshot({ stack }: World, ordinal: number, file: string): Promise<void> {
    const receive = `cd /var/run/etcd && cat >snapshot.part && test $(wc -c <snapshot.part) -eq ${fs.statSync(file).size} && mv snapshot.part snapshot.db`;
    await typedIn(
        path.dirname(file),
        stack,
        `kubectl -n $NAMESPACE exec -i $NAME-${ordinal} -c etcd -- /toolbox/sh -c '${receive}' <snapshot.db`,
    );
}
