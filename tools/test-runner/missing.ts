/** Builds missing tools in the background, while tests that do not need them run. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import type { Started } from "./processes";
import type { Run } from "./queue";

/** Tests get the CPU first, so that the gate still finishes within minutes. */
const LATER = ["nice", "-n", "10"];

/** If the build fails, the tier that needs the tool builds it again and reports the error. */
export function buildMissing(tools: string[], { screen, stopping }: Run): Started {
    if (tools.length === 0) {
        return { ended: Promise.resolve(0), stop: () => undefined };
    }
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-builds-"));
    const printed = path.join(directory, "printed");
    const output = fs.openSync(printed, "w");
    screen.opened("toolchain", printed, true);
    const program = [process.execPath, "--import", "tsx", path.join(__dirname, "build-tools.ts")];
    const { stop, ended } = stopping.start([...LATER, ...program, ...tools], {
        cwd: CHECKOUT,
        env: process.env,
        output,
    });
    return {
        stop,
        ended: ended
            .catch(() => 1)
            .finally(() => {
                fs.closeSync(output);
                screen.closed("toolchain");
                fs.rmSync(directory, { recursive: true, force: true });
            }),
    };
}
