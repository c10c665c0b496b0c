// `npm run bench -- performance` measures the overhead of this program and prints a table for docs/performance.md. It asserts nothing.
import * as fs from "fs";
import * as path from "path";

import { EtcdStack } from "../../support/e2e/stack";
import { trust } from "../../support/trust";
import { besideEtcd, throughput, watchLatency, type Target } from "./figures";
import { measureMany } from "./many";
import { Figures, type Side } from "./report";
import { Systems } from "./systems";

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 5);

const LOADS = [
    ["put", 1, "writes of 256 bytes, one client"],
    ["put", 64, "writes of 256 bytes, 64 clients"],
    ["range", 1, "linearizable reads, one client"],
    ["range", 64, "linearizable reads, 64 clients"],
] as const;

const MADE = "from StatefulSet creation until three members are Ready";
const UP = "from three members to five, all Ready";
const DOWN = "from five to three";
const RUNS = "from disk loss until the new pod runs";

describe("the program compared with a plain StatefulSet", function () {
    this.timeout(0);
    const figures = new Figures();

    it("is measured", async () => {
        await EtcdStack.with({ replicas: 3, etcdFlags: {} }, async (stack) => {
            await stack.upped();
            const { endpoints, rootPassword, caCert } = await stack.outputs();
            const ca = path.join(process.env.TEST_WORK!, "performance-ca.crt");
            fs.writeFileSync(ca, caCert as string);
            trust(`${stack.namespace}/${stack.name}`, caCert as string);
            const target: Target = { endpoints: endpoints as string[], ca, password: rootPassword as string };
            const systems = await Systems.of(stack);
            const load = async (side: Side, on: Target) => {
                for (const [kind, clients, what] of LOADS) {
                    figures.note(what, "/s", side, await throughput(on, kind, clients));
                }
                figures.note("from a write to the event of its watch", "ms", side, await watchLatency(on));
            };
            const visits = {
                ours: async () => {
                    figures.note(MADE, "s", "ours", await systems.ours());
                    await load("ours", target);
                },
                plain: async () => {
                    figures.note(MADE, "s", "plain", await systems.plain(target.password!, target.endpoints[0]!));
                    await load("plain", target);
                    await figures.seconds(RUNS, "plain", () => systems.loseDisk(1));
                },
            };
            const until = (replicas: number, act: () => Promise<unknown>) => async () => {
                await act();
                await systems.ready(replicas);
            };
            const scaled = (replicas: number) =>
                until(replicas, () => stack.kubectl("scale", "statefulset", stack.name, `--replicas=${replicas}`));
            for (let round = 0; round < ROUNDS; round++) {
                const turns = ["plain", "ours"] as const;
                for (const side of round % 2 === 0 ? turns : [...turns].reverse()) {
                    await visits[side]();
                }
                if (round % 2 === 1) {
                    continue;
                }
                // In even rounds this program's StatefulSet was created last, so it is still running.
                for (const ordinal of [0, 1, 2]) {
                    const beside = await besideEtcd(stack, ordinal);
                    figures.note("idle CPU use of a member, excluding etcd", "%", "ours", beside);
                }
                await figures.seconds(UP, "ours", scaled(5));
                await figures.seconds(DOWN, "ours", scaled(3));
                const replaced = until(3, () => figures.seconds(RUNS, "ours", () => systems.loseDisk(1)));
                await figures.seconds("a member that lost its disk is Ready again", "ours", replaced);
            }
        });
    });

    it("is measured with many clusters in one program", () => measureMany(figures));

    after(() => figures.table(ROUNDS).forEach((line) => console.log(`    ${line}`)));
});
