/** Downloads and checks a base, as any restore does. */
import * as fs from "fs";
import * as path from "path";

import type { Backup } from "../catalogue/names";
import { call } from "../store/client";
import { inDirectory } from "../store/scripts";

/** The snapshot file exists only while `work` runs. */
export const withBase = <T>({ name }: Backup, work: (file: string) => Promise<T>): Promise<T> =>
    inDirectory(async (directory) => {
        // fetch.sh waits for a cluster ID, which a backup's name does not need.
        fs.writeFileSync(path.join(directory, "facts"), "life none\n");
        await call("step", { step: "fetch", directory, name });
        return work(path.join(directory, "snapshot.db"));
    });
