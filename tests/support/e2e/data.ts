// Data of a realistic size for tests on the local cluster, and a hash by which to recognise it after a change or a restore.
import { createHash, randomBytes } from "crypto";

import type { EtcdView } from "./etcd";
import { base64, call, decode, login, type KeyValue } from "../shell/client";

const CLIENTS = 4;
const PAGE = 20;

/** Writes that many MB of incompressible data. Returns the hash that {@link hashOfData} must return. */
export async function seed({ endpoint, password }: EtcdView, megabytes = 20, valueBytes = 250_000): Promise<string> {
    const token = await login(endpoint, password);
    const count = Math.ceil((megabytes * 1e6) / valueBytes);
    const lines: string[] = [];
    const client = async () => {
        while (lines.length < count) {
            const key = base64(`seed/${String(lines.length).padStart(6, "0")}`);
            const value = randomBytes(valueBytes).toString("base64");
            lines.push(lineOf({ key, value }));
            await call(endpoint, "kv/put", { key, value }, token, 60_000);
        }
    };
    await Promise.all(Array.from({ length: CLIENTS }, client));
    return sha256(lines.join());
}

/** Reads back all that {@link seed} wrote. */
export async function hashOfData({ endpoint, password }: EtcdView): Promise<string> {
    const token = await login(endpoint, password);
    const lines: string[] = [];
    for (let from = "seed/"; ;) {
        const range = { key: base64(from), range_end: base64("seed0"), limit: PAGE };
        const { kvs = [], more } = (await call(endpoint, "kv/range", range, token, 60_000)) as {
            kvs?: KeyValue[];
            more?: boolean;
        };
        lines.push(...kvs.map(lineOf));
        if (!more) {
            return sha256(lines.join());
        }
        from = `${decode(kvs.at(-1)!.key)}\0`;
    }
}

const sha256 = (text: string) => createHash("sha256").update(text).digest("hex");
const lineOf = ({ key, value }: KeyValue) => `${key} ${sha256(value)}`;
