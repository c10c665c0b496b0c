// Couriers whose rclone operations read from memory.
import * as fs from "fs";
import type { Server } from "net";
import * as os from "os";
import * as path from "path";

import { OPERATIONS, type Context, type Listing } from "../../../backup-restore/store/operations";
import { serveStore } from "../../../backup-restore/store/server";

export interface MemoryStore {
    /** By their path below the cluster's name. */
    files: Map<string, Buffer>;
    /** The files of the source store, likewise. */
    source: Map<string, Buffer>;
    /** The files of clusters with other names, by their path from the root. */
    neighbors: Map<string, Buffer>;
    listedSegments: number;
}

/** Adds the hooks to the current suite. Each test starts with empty stores, as cluster `set` of stack `etcd/prod` in namespace `infra`. */
export function useMemoryStore(): MemoryStore {
    const store: MemoryStore = { files: new Map(), source: new Map(), neighbors: new Map(), listedSegments: 0 };
    const filesOf = ({ directory }: Context) => (directory.includes("courier-source") ? store.source : store.files);
    const operations = {
        async *list({ directory, depth = 1, only }: Listing, context: Context) {
            const found = new Map<string, number>();
            const root = directory && `${directory}/`;
            for (const [name, { length }] of [...filesOf(context)].filter(([each]) => each.startsWith(root))) {
                const parts = name.slice(root.length).split("/");
                if (only ? only.includes(parts[0]!) : parts.length <= depth) {
                    found.set(name, length);
                } else if (!only) {
                    found.set(`${root}${parts.slice(0, depth).join("/")}/`, -1);
                }
            }
            store.listedSegments += [...found.keys()].filter((name) => name.endsWith(".gz")).length;
            yield Array.from(found, ([name, size]) => ({ path: name, size }));
        },
        async *listNeighbors() {
            yield Array.from(store.neighbors, ([name, { length }]) => ({ path: name, size: length }));
        },
        async *get({ paths, isFromRoot }: { paths: string[]; isFromRoot?: boolean }, context: Context) {
            yield* paths.map((name) => (isFromRoot ? store.neighbors : filesOf(context)).get(name));
        },
    };
    const original = { ...OPERATIONS };
    const environment = { ...process.env };
    let servers: Server[];

    before(() => {
        process.env.WORK_DIR = fs.mkdtempSync(path.join(os.tmpdir(), "store-"));
        Object.assign(process.env, {
            SET_NAME: "set",
            SOURCE_NAME: "production",
            POD_NAMESPACE: "infra",
            STACK: "etcd/prod",
        });
        Object.assign(OPERATIONS, operations);
        servers = [serveStore("own"), serveStore("source")];
    });

    beforeEach(() => {
        [store.files, store.source, store.neighbors].forEach((files) => files.clear());
        delete process.env.STORES;
    });

    after(() => {
        servers.forEach((server) => server.close());
        Object.assign(OPERATIONS, original);
        fs.rmSync(process.env.WORK_DIR!, { recursive: true, maxRetries: 3 });
        Object.keys(process.env)
            .filter((name) => !(name in environment))
            .forEach((name) => delete process.env[name]);
    });
    return store;
}
