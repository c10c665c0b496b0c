// `npm run bench -- dns` measures how much a DNS cache slows planned changes. It asserts no
// figure.
import { setDnsCache } from "../../../tools/dev-cluster/kubernetes/dns";
import { seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { home } from "../../support/e2e/processes";
import { EtcdStack } from "../../support/e2e/stack";
import { drainAllNodes, restartAll } from "../../support/e2e/planned-restarts";
import { watchGap } from "../../support/e2e/write-gap";

describe("planned changes", () => {
    const uncached = new Map<string, number>();

    for (const cached of [false, true]) {
        it(cached ? "with a DNS cache of 30 s" : "without a DNS cache", async () => {
            await setDnsCache(home(), cached);
            await EtcdStack.with({ affinity: "hard" }, async (stack) => {
                const measure = async (what: string, work: () => Promise<unknown>, view?: EtcdView) => {
                    const gaps = view
                        ? [[view.endpoint], view.endpoints].map((urls) => watchGap(urls, view.password))
                        : [];
                    const begun = performance.now();
                    await work();
                    const seconds = (performance.now() - begun) / 1000;
                    const ratio = uncached.has(what)
                        ? `, ${(seconds / uncached.get(what)!).toFixed(2)} times as long`
                        : "";
                    uncached.set(what, seconds);
                    const [service, members] = gaps.map((stop) => stop().toFixed(2));
                    const writes = view ? `; longest write gap ${service} s (endpoint), ${members} s (endpoints)` : "";
                    console.log(`      ${what}: ${Math.round(seconds)} s${ratio}${writes}`);
                };
                await measure("first pulumi up", () => stack.upped());
                const view = await EtcdView.of(stack);
                await seed(view);
                await stack.configure({ autoCompaction: "2h" });
                await measure("rolling change", () => stack.upped(), view);
                await measure("etcd-cluster restart", () => restartAll(stack), view);
                await measure("draining all nodes", () => drainAllNodes(stack, view), view);
            });
        });
    }
});
