// `npm run bench -- backup` measures the cost of a backup and its effect on write latency. It
// asserts no figure.
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { login, put } from "../support/shell/client";
import { Backup, Store } from "../support/shell/backup";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import { sleep } from "../support/shell/wait";
import { shown, writesDuring } from "../support/e2e/write-gaps";

const MEGABYTES = (process.env.BENCH_MEGABYTES ?? "10,100,1000").split(",").map(Number);
const VALUE = 100_000;
/** How long to measure writes without a backup, as a baseline. */
const QUIET_SECONDS = 20;

/** CPU seconds used by this process's reaped children and their descendants. */
function cpuOfEnded(): number {
    const fields = fs
        .readFileSync("/proc/self/stat", "utf8")
        .replace(/^.*\) /, "")
        .split(" ");
    // cutime and cstime, in hundredths of a second.
    return (Number(fields[13]) + Number(fields[14])) / 100;
}

describe("backups of", function () {
    this.timeout(0);
    let cluster: Cluster;
    let store: Store;
    let written = 0;

    before(async () => {
        cluster = await Cluster.ready({ replicas: 3, env: { ETCD_QUOTA_BACKEND_BYTES: String(4 << 30) } });
        store = await Store.start(path.join(environment().root, "bench-store"));
        console.log("      | data | backup | CPU | write latency without, p50 / p99 / longest | during the backup |");
    });

    after(async () => {
        await store?.stop();
        await cluster?.destroy();
    });

    for (const size of MEGABYTES) {
        it(`${size} MB`, async () => {
            const { clientUrl } = cluster.pod(0);
            const token = await login(clientUrl, cluster.password, 60_000);
            for (; written * VALUE < size * 1e6; written++) {
                await put(clientUrl, `fill/${written}`, randomBytes(VALUE / 2).toString("hex"), token);
            }
            const quiet = await writesDuring(cluster, [cluster.pod(0)], () => sleep(QUIET_SECONDS * 1000));
            const backup = await Backup.make(cluster, store, { QUORUM_SECONDS: "60" });
            const [begun, cpu] = [performance.now(), cpuOfEnded()];
            let failed: string | undefined;
            const busy = await writesDuring(cluster, [cluster.pod(0)], async () => (failed = await backup.all()));
            if (failed) {
                throw new Error(`${failed}: ${backup.verdict}`);
            }
            const seconds = Math.round((performance.now() - begun) / 1000);
            const used = Math.round(cpuOfEnded() - cpu);
            console.log(
                `      | ${size} MB | ${seconds} s | ${used} s | ${shown(quiet.latencies)} ms | ${shown(busy.latencies)} ms |`,
            );
            await backup.pod.vanish();
        });
    }
});
