/** One client per pod writes continuously and records which pod acknowledged each write. */
import { base64, call, decode, login, type KeyValue } from "../../support/shell/client";
import type { History } from "./history";
import { now, sleep } from "./pace";

const PREFIX = "explore/";
/** Milliseconds. */
const TIMEOUT = 2500;
const PAUSE = { written: 500, refused: 400 };

interface Header {
    cluster_id: string;
    revision: string;
}

interface MemberOfList {
    ID: string;
    name?: string;
    peerURLs?: string[];
    isLearner?: boolean;
}

const hex = (decimal: string) => BigInt(decimal).toString(16);

export class Client {
    /** When a write was last acknowledged. */
    lastAck = 0;
    private token: string | undefined;
    private running = true;
    private readonly loop: Promise<void>;

    constructor(
        private readonly ordinal: number,
        private readonly url: string,
        private readonly isThere: () => boolean,
        /** Passwords to try, the newest first. */
        private readonly passwords: () => string[],
        private readonly history: History,
        private readonly set: string,
    ) {
        this.loop = this.run();
    }

    async stop(): Promise<void> {
        this.running = false;
        await this.loop;
    }

    /** Writes a key. Throws if the write is not acknowledged. */
    async write(key: string, timeout = TIMEOUT): Promise<void> {
        const begin = now();
        const { header } = (await this.ask("kv/put", { key: base64(key), value: base64("x") }, timeout)) as {
            header: Header;
        };
        const end = now();
        this.history.acks.push({
            key,
            pod: this.ordinal,
            begin,
            end,
            cluster: hex(header.cluster_id),
            revision: Number(header.revision),
        });
        this.lastAck = end;
    }

    /** All keys of all clients, read linearizably. */
    async keys(timeout = 20_000): Promise<Set<string>> {
        const range = { key: base64(PREFIX), range_end: base64(PREFIX.replace(/\/$/, "0")), keys_only: true };
        const { kvs } = (await this.ask("kv/range", range, timeout)) as { kvs?: KeyValue[] };
        return new Set((kvs ?? []).map(({ key }) => decode(key)));
    }

    async has(key: string): Promise<boolean> {
        const { kvs } = (await this.ask("kv/range", { key: base64(key) }, TIMEOUT)) as { kvs?: KeyValue[] };
        return (kvs ?? []).length > 0;
    }

    /** Reads the member list linearizably and adds it to the history. */
    async list(): Promise<void> {
        const { header, members } = (await this.ask("cluster/member/list", { linearizable: true }, TIMEOUT)) as {
            header: Header;
            members: MemberOfList[];
        };
        const ordinalOf = ({ name, peerURLs }: MemberOfList) => {
            const [, ordinal] = new RegExp(`${this.set}-(\\d+)`).exec(`${peerURLs?.[0]} ${name}`) ?? [];
            return ordinal === undefined ? -1 : Number(ordinal);
        };
        this.history.lists.push({
            at: now(),
            pod: this.ordinal,
            cluster: hex(header.cluster_id),
            members: members.map((each) => ({
                id: hex(each.ID),
                ordinal: ordinalOf(each),
                learner: each.isLearner ?? false,
            })),
        });
    }

    private async run(): Promise<void> {
        let listed = 0;
        for (let i = 0; this.running; i++) {
            try {
                if (!this.isThere()) {
                    throw new Error("no pod");
                }
                await this.write(`${PREFIX}${this.ordinal}/${i}`);
                if (now() - listed > 1000) {
                    listed = now();
                    await this.list();
                }
                await sleep(PAUSE.written);
            } catch {
                this.token = undefined;
                await sleep(PAUSE.refused);
            }
        }
    }

    private async ask(method: string, body: object, timeout: number): Promise<Record<string, unknown>> {
        this.token ??= await this.login(timeout);
        return call(this.url, method, body, this.token, timeout);
    }

    private async login(timeout: number): Promise<string> {
        let reason: unknown;
        for (const password of this.passwords()) {
            try {
                return await login(this.url, password, timeout);
            } catch (error) {
                reason = error;
            }
        }
        throw reason;
    }
}
