// A client that writes without a pause, so that a restarted member falls behind the raft log and needs a snapshot.
import { login, put } from "../shell/client";
import { repeatDuring, sleep } from "../shell/wait";
import type { EtcdView } from "./etcd";

/**
 * By default about 100 writes a second. It overwrites one key, and retries through any failure: other clients check the
 * results.
 */
export async function underBusyClient<T>(view: EtcdView, work: () => Promise<T>, intervalMs = 5): Promise<T> {
    let token: string | undefined;
    return repeatDuring(work, intervalMs, async () => {
        try {
            token ??= await login(view.endpoint, view.password);
            await put(view.endpoint, "busy", "x", token);
        } catch {
            token = undefined;
            await sleep(200);
        }
    });
}

/** How many members have received a snapshot since they started. */
export async function membersSentASnapshot(view: EtcdView): Promise<number> {
    const metrics = (await view.pods()).map(async ({ address }) =>
        (await fetch(`http://${address}:2381/metrics`)).text(),
    );
    return (await Promise.all(metrics)).filter((text) => /^etcd_network_snapshot_receive_success/m.test(text)).length;
}
