// `npm run bench -- logins` shows how ordinary applications fare with each login mechanism. It runs the example workers
// without their workarounds against plain etcd processes, and prints the faults of each library.
import assert from "node:assert/strict";

import { WORKERS } from "../../tools/toolchain/client-programs";
import { BareCluster, type Mechanism } from "../support/clients/bare-cluster";
import { Worker } from "../support/clients/worker";
import { sleep } from "../support/shell/wait";

const MECHANISMS: Mechanism[] = ["jwt", "simple", "certificate"];
const [SHORT, LONG] = [15, 3600];
/** The workers' leases last 30 s, so a lease that is no longer renewed is gone after this time. */
const LEASE_MS = 40_000;

const EVENTS: [name: string, tokenSeconds: number, cause: (cluster: BareCluster) => Promise<unknown>][] = [
    ["the token lifetime passes", SHORT, () => sleep(SHORT * 1000)],
    ["another user is added", LONG, (cluster) => cluster.addUser("other")],
    ["each member restarts", LONG, (cluster) => cluster.restartEach()],
];

/** Returns one line per library. Each event gets new workers, so that a fault does not carry over. */
async function faultsOf(mechanism: Mechanism, tokenSeconds: number, cause: (cluster: BareCluster) => Promise<unknown>) {
    const cluster = await BareCluster.start(mechanism, tokenSeconds);
    const workers: Worker[] = [];
    try {
        await cluster.addUser("orders");
        const env = { WORKAROUNDS: process.env.WORKAROUNDS ?? "off" };
        for (const [name, command] of Object.entries(WORKERS)) {
            const secret = await cluster.secretOf("orders", name === "gateway");
            // The gateway cannot log in by certificate.
            if (name !== "gateway" || mechanism !== "certificate") {
                workers.push(new Worker(name, { command, cwd: process.env.TEST_CLIENTS, secret, env }));
            }
        }
        await Promise.all(workers.map((worker) => worker.started()));
        await cause(cluster);
        await sleep(LEASE_MS);
        const found = await Promise.all(workers.map((worker) => worker.check(20)));
        return workers.map(({ name }, n) => `        ${mechanism} ${name}: ${found[n]!.faults.join(", ") || "ok"}`);
    } finally {
        workers.forEach((worker) => worker.stop());
        cluster.stop();
    }
}

describe("applications without workarounds", () => {
    for (const [name, tokenSeconds, cause] of EVENTS) {
        it(name, async () => {
            const lines = await Promise.all(MECHANISMS.map((mechanism) => faultsOf(mechanism, tokenSeconds, cause)));
            assert.ok(lines.flat().length > 0);
            console.log(lines.flat().join("\n"));
        });
    }
});
