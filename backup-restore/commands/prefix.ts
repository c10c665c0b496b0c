/** `keys`: the keys below a prefix, in a backup or at a point. `etcd-cluster restore --prefix` compares them with the live ones. */
import type { PastKey } from "../../etcd-client/past-keys";
import { choose } from "../choice/choose";
import { offeringPreceding } from "../choice/damage";
import { withPastKeys } from "../replay/past-keys";
import { inStore } from "../store/client";
import { log } from "../support";
import { emit } from "./queries";

export async function printKeys(name: string, prefix: string): Promise<void> {
    const choice = await choose(`backup:${name}`, ["none"]);
    const read = () => withPastKeys(choice.found, Buffer.from(prefix, "base64"), log, print);
    await inStore(choice.store, () => offeringPreceding(choice, read));
}

async function print(keys: Iterable<PastKey>): Promise<void> {
    for (const { key, value, lease } of keys) {
        await emit<"keys">({ key: key.toString("base64"), value: value.toString("base64"), lease });
    }
}
