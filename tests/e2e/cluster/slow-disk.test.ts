// A disk whose syncs take 300 ms, which etcd itself does not log.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { setTimeout as sleep } from "timers/promises";

import { systemTools } from "../../../tools/toolchain/packages";
import { cli, cliOk, diagnosed } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { etcdOf } from "../../support/e2e/processes";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

const DELAY = ["-f", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=300ms"];
/** After this time, the syncs of the start no longer count as recent. */
const IDLE_MS = 65_000;

describe("a slow disk", () => {
    it("is named by doctor and status in an idle cluster, until it is fast again", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            const [{ strace }] = await Promise.all([systemTools(["strace"]), stack.upped()]);
            const [pod] = await (await EtcdView.of(stack)).pods();
            const tracer = spawn(strace!, [...DELAY, "-p", String(etcdOf(pod!.containerId))], { stdio: "ignore" });
            try {
                await sleep(IDLE_MS);
                const report = ["/toolbox/sh", "/scripts/member/for-cli/report.sh"];
                const record = await stack.kubectl("exec", pod!.name, "-c", "etcd", "--", ...report);
                assert.match(record, / ran=(?!0\.000)/, "the samples must have etcd's CPU time");
                assert.match(
                    (await cli(stack, "doctor")).stdout,
                    /^(Problem: |.* serves, but was slow[^]*)The disk of/,
                );
                const isFound = async () => (await cli(stack, "doctor")).status !== 0;
                await waitFor("a finding", isFound, { limit: 180 });
                const named = `The disk of ${stack.name}-0 is slow: .* WAL syncs took \\d{3} ms .* limit of 10 ms`;
                assert.match((await diagnosed(stack, "slow-disk")).problem, new RegExp(named));
                assert.match(await cliOk(stack, "status"), new RegExp(` slow\\n+${named}`));
            } finally {
                tracer.kill();
            }
            await diagnosed(stack, undefined);
            assert.match(await cliOk(stack, "doctor"), /The disk of \S+ was slow (just now|at times)/);
        }));
});
