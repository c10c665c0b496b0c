import assert from "node:assert/strict";
import { spawn } from "child_process";
import { once } from "events";
import { text } from "stream/consumers";

const KUBECTL = "echo a warning >&2; echo Forwarding from 127.0.0.1:1; exec sleep 120";
const COMMAND = `
    const { Forward } = require(${JSON.stringify(require.resolve("../../../cli/cluster/forward"))});
    const start = (_, stdio) => require("child_process").spawn("sh", ["-c", "${KUBECTL}"], { stdio });
    new Forward({ kubectl: { start } }).start("pod");
`;

describe("a forwarded port", () => {
    it("shows kubectl's errors, but does not keep the output of a killed command open", async () => {
        const command = spawn(process.execPath, ["--require", "tsx/cjs", "-e", COMMAND], { detached: true });
        try {
            await once(command.stderr, "readable");
            const errors = text(command.stderr);
            command.kill("SIGKILL");
            await once(command, "close", { signal: AbortSignal.timeout(20_000) });
            assert.equal(await errors, "a warning\n");
        } finally {
            process.kill(-command.pid!);
        }
    });
});
