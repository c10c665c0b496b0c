// Takes each command that changes something through four situations, while a client writes. No acknowledged write is lost unless
// the confirmed plan said so, and exit code 0 means done.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Bucket } from "../../support/bucket";
import { shell } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { killedAfterChange, withoutExec } from "../../support/e2e/faulty-kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";
import { SCENARIOS, type Scenario } from "./scenarios";

const [REFUSED, PAUSED] = [3, 4];
/** A procedure pauses up to twice, and may be refused once for another update's change. */
const MOST_RUNS = 5;

/** Runs the command once with that kubectl. */
type Run = (stack: EtcdStack) => Promise<unknown>;

/** Runs the command in the situation, and then again until it has succeeded, as the manual says. */
async function attempt(stack: EtcdStack, scenario: Scenario, situation: (run: Run) => Promise<unknown>): Promise<void> {
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "command-"));
    let view = await EtcdView.of(stack);
    const login = (key: string) =>
        stack.kubectl("get", "secret", `${stack.name}-client-writer`, "-o", `jsonpath={.data.${key}}`).then(atob);
    const [password, user] = await Promise.all([login("password"), login("username")]);
    const writer = new Writer(() => [view.endpoint], password, `/w/${Date.now()}/`, user, 200);
    const said: string[] = [];
    let [succeeded, mayLose] = [false, false];
    try {
        await waitFor("the first write", async () => writer.acknowledged.size > 0);
        const { words, isDone } = await scenario.prepare(stack, directory);
        const line = words.startsWith("backup") ? words : `${words} --yes`;
        const place = /^(rotate|migrate)/.test(words) ? "" : `cd ${directory} && `;
        const run = async (through: EtcdStack) => {
            const command = `${place}etcd-cluster -n ${stack.namespace} ${line} -o json`;
            const { status, stdout, stderr } = await shell(through, command);
            said.push(`${words}: exit ${status}\n${stdout}${stderr}`);
            mayLose ||= /Lost: +all |(later writes are|it had not received is) lost/.test(stderr);
            view = await EtcdView.of(stack);
            if (status === 0) {
                assert.ok(await isDone(), "it reported a success that did not happen");
                succeeded = true;
            }
            return { status, stderr };
        };
        await situation(run);
        for (let runs = 0; !succeeded; runs++) {
            assert.ok(runs < MOST_RUNS, "it does not finish");
            const { status, stderr } = await run(stack);
            if (status === REFUSED && stderr.includes("has other changes")) {
                await stack.upped();
            } else if (status === REFUSED && stderr.includes("is not healthy")) {
                // A restart of all members does not begin while the one that it last restarted is away.
                await view.settled(3);
            } else if (status === REFUSED) {
                // A recovery or a restore that was killed near its end has left nothing to do.
                assert.ok((succeeded = await isDone()), "it refuses to finish");
            } else {
                assert.ok(status === 0 || status === PAUSED, `it ended with ${status} when it was run again`);
            }
        }
        await view.settled(3);
        await writer.stop();
        if (!mayLose) {
            assert.deepEqual(await writer.lost(view.endpoint), []);
        }
        await view.sameData();
    } catch (error) {
        // mocha prints failures only at the end, which may be hours away.
        console.log(`${said.join("\n")}\n${(error as Error).stack}`);
        await writer.stop();
        throw error;
    }
}

for (const scenario of SCENARIOS) {
    describe(`etcd-cluster: ${scenario.title}`, function () {
        this.timeout(0);
        const bucket = new Bucket();
        let stack: EtcdStack;

        before(async () => {
            const access = (prefix: string) => ({ access: [{ prefix }] });
            stack = await EtcdStack.create({ clients: { writer: access("/w/"), orders: access("/orders/") } });
            if (scenario.backups) {
                await bucket.start();
                await bucket.giveKeysTo(stack.namespace);
                const continuous = scenario.backups === "continuous" && { recoveryWindow: "7d", verifyInterval: "1m" };
                await stack.configureAll({ backup: { ...bucket.backup, ...continuous } });
            }
            await stack.upped();
        });

        after(() => Promise.all([stack?.remove(), scenario.backups && bucket.remove()]));

        it("is killed after each changing call, and run again", async () => {
            let changes = 0;
            for (let wasKilled = true; wasKilled;) {
                const killer = killedAfterChange(stack, ++changes);
                await attempt(stack, scenario, (run) => run(killer.stack));
                wasKilled = killer.hasKilled();
            }
            assert.ok(changes > 1, "no call changed anything");
        });

        it("runs twice at once", () => attempt(stack, scenario, (run) => Promise.all([run(stack), run(stack)])));

        it("runs beside pulumi up", async () => {
            await attempt(stack, scenario, async (run) => {
                await stack.configure({ restartTrigger: String(Date.now()) });
                // The update may fail, for example on the stack's lock. The one below must not.
                await Promise.all([stack.up(), run(stack)]);
            });
            await stack.upped();
        });

        it("runs while exec fails for one member", () =>
            attempt(stack, scenario, (run) => run(withoutExec(stack, `${stack.name}-1`, 120))));

        it("runs while exec fails for all members", () =>
            attempt(stack, scenario, (run) => run(withoutExec(stack, "", 120))));
    });
}
