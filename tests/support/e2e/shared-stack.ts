// A three-member cluster with generated certificates, shared by tests that leave it as they found it. The first test
// creates it. After a test fails, the cluster is discarded and the next test creates another.
import { EtcdView } from "./etcd";
import { EtcdStack } from "./stack";
import { firstUp } from "./first-up";

/** The number of members between tests. */
const REPLICAS = 3;
/** The initial number of members. It exceeds the bootstrap size, so some members join during the first `up`. */
const AT_FIRST = 5;

let shared: EtcdStack | undefined;

after("remove the shared stack", forget);

async function forget(): Promise<void> {
    const stack = shared;
    shared = undefined;
    await stack?.remove();
}

async function make(): Promise<void> {
    shared = await EtcdStack.create({ replicas: AT_FIRST, tls: "generated" });
    await firstUp(shared, AT_FIRST);
    await shared.configure({ replicas: REPLICAS });
    await shared.upped();
}

/** Runs `work` on the shared stack, which must have exactly three healthy members before and after. */
export async function onSharedStack(work: (stack: EtcdStack, view: EtcdView) => Promise<void>): Promise<void> {
    try {
        if (!shared) {
            await make();
        }
        const view = await EtcdView.of(shared!);
        await view.settled(REPLICAS);
        await work(shared!, view);
        await view.settled(REPLICAS);
    } catch (error) {
        const report = await shared?.report();
        await forget();
        throw new Error(`${(error as Error).stack}\n${report}`);
    }
}
