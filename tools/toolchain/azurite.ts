/** Microsoft's own emulator of Azure's storage, for one drill. An npm package with three hundred below it, so it is fetched when that is run. */
import * as fs from "fs";
import * as path from "path";

import { must } from "../support/run";
import { cacheDirectory } from "../support/paths";
import { fill } from "./build";
import { AZURITE } from "./pins";

/** The program that serves blobs. */
export async function azurite(): Promise<string> {
    const folder = cacheDirectory("tools", `azurite-${AZURITE}`);
    if (!fs.existsSync(folder)) {
        const options = ["--ignore-scripts", "--no-audit", "--no-fund", "--silent"];
        await fill(folder, `fetching azurite ${AZURITE}`, (work) =>
            must(["npm", "install", ...options, "--prefix", work, `azurite@${AZURITE}`]),
        );
    }
    return path.join(folder, "node_modules/.bin/azurite-blob");
}
