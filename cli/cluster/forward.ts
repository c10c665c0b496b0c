/** A port-forward to a member. It reconnects to another member when the pod is gone. */
import type { ChildProcess } from "child_process";
import { once } from "events";

import { poll, CLIENT_PORT } from "../../components/etcd-cluster/for-cli";
import { interruptIfOrphaned } from "../support/orphans";
import { log } from "../terminal/output";
import type { Cluster } from "./cluster";
import { waitForExit } from "./kubectl";

const ERROR_LENGTH = 2000;

export class Forward {
    private readonly stopping = new AbortController();
    readonly stopped = once(this.stopping.signal, "abort");
    private kubectl?: ChildProcess;

    constructor(
        private readonly cluster: Cluster,
        private readonly choosePod: () => Promise<string>,
        private readonly podPort = CLIENT_PORT,
    ) {}

    /** Returns the local port once kubectl listens on it. kubectl exits when a connection to its pod fails. */
    start(pod: string, port?: number): Promise<number> {
        const args = ["port-forward", "--address=127.0.0.1", `pod/${pod}`, `${port ?? ""}:${this.podPort}`];
        const kubectl = this.cluster.kubectl.start(args, ["ignore", "pipe", "pipe"]);
        // Once it listens, kubectl reports every client that closes its connection abruptly. Only a failed start is an error.
        let lastError = "";
        kubectl.stderr!.on("data", (data: Buffer) => (lastError = (lastError + String(data)).slice(-ERROR_LENGTH)));
        this.kubectl = kubectl;
        interruptIfOrphaned(kubectl);
        return new Promise((resolve, reject) => {
            let listening: number | undefined;
            kubectl.stdout!.on("data", (data: Buffer) => {
                const found = /Forwarding from 127\.0\.0\.1:(\d+)/.exec(String(data))?.[1];
                if (found) {
                    listening = Number(found);
                    resolve(listening);
                }
            });
            waitForExit(kubectl).then(async () => {
                if (listening) {
                    await this.reconnect(listening);
                } else {
                    reject(new Error(`kubectl could not forward the port: ${lastError.trim()}`));
                }
            }, reject);
        });
    }

    stop(): void {
        this.stopping.abort();
        this.kubectl?.kill();
    }

    private async reconnect(port: number): Promise<void> {
        const { signal } = this.stopping;
        const connect = async (): Promise<boolean> => {
            const pod = await this.choosePod();
            signal.throwIfAborted();
            await this.start(pod, port);
            log(`- reconnected to ${pod}`);
            return true;
        };
        await poll({ signal }, () => connect().catch(() => false));
    }
}
