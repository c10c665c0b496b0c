/**
 * Azurite, Microsoft's emulator of Azure Storage. It has about 300 npm dependencies and only one drill uses it, so it
 * is installed on demand.
 */
import * as fs from "fs";
import * as path from "path";

import { must } from "../support/run";
import { cacheDirectory } from "../support/paths";
import { fill } from "./build";
import { AZURITE } from "./pins";

/** Returns the path of the blob server. */
export async function azurite(): Promise<string> {
    const directory = cacheDirectory("tools", `azurite-${AZURITE}`);
    if (!fs.existsSync(directory)) {
        const options = ["--ignore-scripts", "--no-audit", "--no-fund", "--silent"];
        await fill(directory, `fetching azurite ${AZURITE}`, (work) =>
            must(["npm", "install", ...options, "--prefix", work, `azurite@${AZURITE}`]),
        );
    }
    return path.join(directory, "node_modules/.bin/azurite-blob");
}
