/** Downloads and checks a base, as any restore does. */
import * as fs from "fs";
import * as path from "path";

import { ask, inDirectory } from "../store/client";
import type { Backup } from "../catalogue/names";

/** The snapshot file exists only while `work` runs. */
export const withBase = <T>({ name }: Backup, work: (file: string) => Promise<T>): Promise<T> =>
    inDirectory(async (directory) => {
        fs.writeFileSync(path.join(directory, "facts"), "life none\n");
        await ask(directory, "fetch", name);
        return work(path.join(directory, "snapshot.db"));
    });
