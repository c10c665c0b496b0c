import assert from "node:assert/strict";
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";
import { text } from "stream/consumers";

const PROGRAM = `#!/usr/bin/env node
const timer = setTimeout(() => {}, 60_000);
process.on("SIGINT", () => {
    console.error("interrupted");
    clearTimeout(timer);
});
console.error("started");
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
            await Promise.all([once(command.stderr, "readable"), once(command.stdout, "data")]);
            const errors = text(command.stderr);
            command.kill("SIGKILL");
            await once(command, "close", { signal: AbortSignal.timeout(20_000) });
            assert.equal(await errors, "started\ninterrupted\n");
        });
    }
});
