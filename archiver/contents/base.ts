/** Downloads and checks a base, as any restore does. */
import * as fs from "fs";
import * as path from "path";

import type { Backup } from "../catalogue/names";
import { call } from "../store/client";
import { inDirectory } from "../store/scripts";

/** Runs `work` on the base's snapshot file, and deletes the file afterwards. */
export const withBase = <T>({ name }: Backup, work: (file: string) => Promise<T>): Promise<T> =>
    inDirectory(async (directory) => {
        // fetch.sh waits for the cluster ID in the facts, although it needs none to find a backup by name.
        fs.writeFileSync(path.join(directory, "facts"), "life none\n");
        await call("step", { step: "fetch", directory, name });
        return work(path.join(directory, "snapshot.db"));
    });
