/** Takes snapshots under load, and copies them to the member that will restore them. */
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { must } from "../../../tools/support/run";
import { runbook, typedIn } from "../../support/runbook";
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

const [, , PUT] = runbook("Restore a snapshot file", "docs/disaster-recovery.md") as [string, string, string];

/** Copies the snapshot with the runbook's commands. The file must be named snapshot.db. */
export async function putSnapshot({ stack }: World, ordinal: number, file: string): Promise<void> {
    const lines = PUT.replaceAll("$NAME-0", `$NAME-${ordinal}`);
    assert.match(await typedIn(path.dirname(file), stack, lines), /^complete$/m);
}
