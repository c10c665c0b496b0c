// `npm run bench:archive` measures the cost of continuous backups, for docs/performance.md. It asserts no figure.
import { randomBytes } from "crypto";
import * as fs from "fs";

import { Connection } from "../../components/etcd-cluster/backup/archive/program/etcd/connection";
import { peakMemoryOf, Site, type Pod } from "../support/archive/archiver";
import { PacedWrites } from "../support/archive/load";
import { login } from "../support/shell/client";
import { sleep } from "../support/shell/wait";

const RATE = 500;
const ROUNDS = 5;
const SECONDS = 20;
const MONTH = 30 * 86_400;

const median = (values: number[]) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)]!;
const spread = (values: number[]) =>
    `${median(values).toFixed(1)} (${Math.min(...values).toFixed(1)} to ${Math.max(...values).toFixed(1)})`;

/** Values of 256 bytes, of which half is random. */
async function load({ members }: Site, seconds: number, then = async () => {}): Promise<PacedWrites> {
    const etcd = await Connection.open(members.url(), () => login(members.url(), members.password));
    const put = (key: string) => ({
        put: { key: Buffer.from(key), value: Buffer.from(randomBytes(128).toString("hex")) },
    });
    const writes = new PacedWrites(RATE, (key) => etcd.call("KV/Txn", { success: [put(key)] }));
    await sleep(seconds * 1000);
    await Promise.all([then(), writes.stop()]);
    etcd.close();
    return writes;
}

/** The anonymous memory of both containers in MiB. Their programs' files are page cache. */
function memoryOf(pod: Pod): number {
    const read = (file: string) => (fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "");
    return fs.readdirSync("/proc").reduce((sum, pid) => {
        try {
            const isOwn = read(`/proc/${pid}/environ`).includes(`STATUS_PORT=${pod.env.STATUS_PORT}`);
            return sum + (isOwn ? Number(/RssAnon:\s*(\d+)/.exec(read(`/proc/${pid}/status`))?.[1] ?? 0) / 1024 : 0);
        } catch {
            return sum;
        }
    }, 0);
}

describe("continuous backups with encryption", function () {
    this.timeout(0);

    it(`at ${RATE} writes/s`, () =>
        Site.with({ count: 3 }, async (site) => {
            const print = (text: string) => console.log(`      ${text}`);
            site.rotateKey();
            const rounds: Record<string, PacedWrites[]> = { without: [], with: [], "with it at a low priority": [] };
            for (let round = 0; round < ROUNDS; round++) {
                rounds.without!.push(await load(site, SECONDS));
                const archiver = site.archiver();
                await archiver.caughtUp();
                await archiver.until("the first verification", ({ verified }) => verified, 600);
                rounds.with!.push(await load(site, SECONDS));
                archiver.lowerPriority();
                rounds["with it at a low priority"]!.push(await load(site, SECONDS));
                await archiver.terminate();
            }
            for (const figure of ["rate", "p99"] as const) {
                const off = median(rounds.without!.map((each) => each[figure]));
                for (const [arm, all] of Object.entries(rounds)) {
                    const values = all.map((each) => each[figure]);
                    print(`${figure} ${arm}: ${spread(values)}, ratio ${(median(values) / off).toFixed(2)}`);
                }
            }

            const archiver = site.archiver();
            await archiver.until("the first verification", ({ verified }) => verified, 600);
            let [requests, bytes, memory] = [0, 0, 0];
            site.store.intercept = ({ headers }) =>
                void ([requests, bytes] = [requests + 1, bytes + Number(headers["content-length"] ?? 0)]);
            const sampling = setInterval(() => (memory = Math.max(memory, memoryOf(archiver))), 50);
            const seconds = 62;
            const writes = await load(site, seconds, async () => {
                clearInterval(sampling);
                print(
                    `memory: ${memory.toFixed(0)} MiB anonymous in the pod; Node.js peaked at ${peakMemoryOf(archiver.program).toFixed(0)} MiB resident`,
                );
                archiver.kill();
                await site.members.stop();
            });
            print(
                `a month: ${((requests * MONTH) / seconds).toFixed(0)} requests, ${((bytes * MONTH) / seconds / 1e9).toFixed(0)} GB of segments`,
            );

            const [{ from, to }] = await site.archiver().query(["windows"]);
            const timed = async (name: string) => {
                const began = performance.now();
                await site.replay(name);
                return (performance.now() - began) / 1000;
            };
            const base = Math.max(
                ...site.files(/^[^/]+\/[^/]+\.json$/).map((name) => Number(name.split("-")[1])),
                from.revision,
            );
            const took = await timed(to.name);
            print(
                `replay: ${to.revision - base} revisions in ${took.toFixed(1)} s with its base, ${((to.revision - base) / took).toFixed(0)} a second`,
            );
            const loss = writes.lossIn(new Map(Object.entries(await site.restored("latest", (etcd) => etcd.values()))));
            print(
                `lost with the members and the archiver: ${loss.count} writes of the last ${loss.seconds.toFixed(1)} s`,
            );
        }));
});
