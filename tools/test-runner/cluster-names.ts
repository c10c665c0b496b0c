/** Reserves names for test clusters, so that lanes and concurrent runs that share a cache leave each other's clusters alone. */
import * as fs from "fs";
import * as path from "path";

import { withLock } from "../support/lock";
import { cacheDirectory } from "../support/paths";
import { identityOf, isAlive } from "../support/process-identity";

/** Each file here is a reserved name and identifies the process that holds it. */
const directory = (): string => cacheDirectory("test-cluster-names");

/**
 * Reserves the first free name of `base`, `base-2`, `base-3` and so on. Before that, it calls `remove` for every name
 * whose owner has died: the cluster of a killed run would otherwise keep using CPU and memory.
 */
export function reserveName(base: string, remove: (name: string) => Promise<void>): Promise<string> {
    return withLock(directory(), "the choice of a cluster name", async () => {
        fs.mkdirSync(directory(), { recursive: true });
        for (const name of fs.readdirSync(directory()).filter(isAbandoned)) {
            await remove(name);
            releaseName(name);
        }
        let name = base;
        for (let number = 2; fs.existsSync(path.join(directory(), name)); number++) {
            name = `${base}-${number}`;
        }
        fs.writeFileSync(path.join(directory(), name), identityOf(process.pid));
        return name;
    });
}

export function releaseName(name: string): void {
    fs.rmSync(path.join(directory(), name), { force: true });
}

function isAbandoned(name: string): boolean {
    try {
        return !isAlive(fs.readFileSync(path.join(directory(), name), "utf8"));
    } catch {
        // Its owner has just released it.
        return false;
    }
}
