/** An application that attempts operations outside its role. etcd must deny them during every fault. */
import { Refusal } from "../../support/shell/client";
import { sleep } from "../../support/shell/wait";
import type { Session } from "./session";

/** Milliseconds between attempts. Each attempt costs a login. */
const EVERY_MS = 500;

export const isDenied = (reason: string) => /permission denied/.test(reason);

export class Trespasser {
    /** The forbidden operations that succeeded. */
    readonly done: string[] = [];
    /** How many attempts were denied. */
    denied = 0;

    /** `key` is outside the application's prefixes. */
    constructor(
        private readonly key: string,
        private readonly session: Session,
    ) {}

    async run(running: () => boolean): Promise<void> {
        const { session, key } = this;
        const tries: Record<string, () => Promise<unknown>> = {
            read: () => session.get(key),
            written: () => session.put(key, "by somebody who may not"),
            "written in a transaction": () => session.swap(key, null, "by somebody who may not"),
        };
        for (let n = 0; running(); n++) {
            const [what, attempt] = Object.entries(tries)[n % Object.keys(tries).length]!;
            try {
                await session.ready();
                await attempt();
                this.done.push(`${key} was ${what}`);
            } catch (error) {
                this.denied += error instanceof Refusal && isDenied(error.reason) ? 1 : 0;
            }
            await sleep(EVERY_MS);
        }
    }
}
