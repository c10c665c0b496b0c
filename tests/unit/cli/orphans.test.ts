import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { waitFor } from "../../support/shell/wait";

const PROGRAM = `#!/usr/bin/env node
const note = (line) => require("fs").appendFileSync(__filename + ".log", line + "\\n");
const timer = setTimeout(() => {}, 60_000);
process.on("SIGINT", () => {
    note("interrupted");
    clearTimeout(timer);
});
note("started");
`;

const load = (file: string) => `require(${JSON.stringify(require.resolve(`../../../cli/${file}`))})`;
const CALLS = {
    kubectl: `const { Forward } = ${load("cluster/forward")};
        new Forward({ kubectl: ${load("cluster/kubectl")}.kubectlWith([]) }).start("pod");`,
    pulumi: `${load("stack/stack")}.Stack.select("dev").then((stack) => stack.up([]));`,
};

describe("a command that is killed", () => {
    let directory: string;
    before(() => (directory = fs.mkdtempSync(path.join(os.tmpdir(), "orphans-"))));
    after(() => fs.rmSync(directory, { recursive: true }));

    for (const [program, call] of Object.entries(CALLS)) {
        it(`interrupts its ${program}, and closes its output`, async () => {
            fs.writeFileSync(path.join(directory, program), PROGRAM, { mode: 0o755 });
            const env = { ...process.env, PATH: `${directory}:${process.env.PATH}` };
            const script = `${call} setImmediate(() => console.log("called"));`;
            const command = spawn(process.execPath, ["--require", "tsx/cjs", "-e", script], { env });
            const log = path.join(directory, `${program}.log`);
            const hasNoted = (notes: string) => fs.existsSync(log) && fs.readFileSync(log, "utf8") === notes;
            await Promise.all([waitFor("the start", async () => hasNoted("started\n")), once(command.stdout, "data")]);
            command.stderr.resume();
            command.kill("SIGKILL");
            await once(command, "close", { signal: AbortSignal.timeout(20_000) });
            await waitFor("the interruption", async () => hasNoted("started\ninterrupted\n"));
        });
    }
});
