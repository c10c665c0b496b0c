// `npm run up` and `down` with an exported KUBECONFIG. Pulumi is a stub, so nothing connects to the context's server.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { Readable } from "stream";

import { withConnection } from "../../../../tools/cli/connection";
import { down } from "../../../../tools/cli/down";
import { up } from "../../../../tools/cli/up";
import { useMachine } from "../../../support/unit/machine";

const KUBECONFIG = {
    "current-context": "production",
    clusters: [{ name: "c", cluster: { server: "https://production.test" } }],
    users: [{ name: "u", user: {} }],
    contexts: [{ name: "production", context: { cluster: "c", user: "u" } }],
};

describe("an exported KUBECONFIG", () => {
    const machine = useMachine();
    const stdin = Object.getOwnPropertyDescriptor(process, "stdin")!;

    function type(text: string, isTTY = true): void {
        Object.defineProperty(process, "stdin", { value: Object.assign(Readable.from([text]), { isTTY }) });
    }

    const update = (): string | undefined => machine.calls("pulumi").find((call) => call.startsWith("up "));

    beforeEach(() => {
        process.env.KUBECONFIG = machine.write("kubeconfig", JSON.stringify(KUBECONFIG));
        machine.stub("pulumi", "case $1 in version) echo v3.259.0 ;; stack) echo '{\"deployment\":{}}' ;; esac");
        machine.stub("pulumi-language-nodejs", "");
    });

    afterEach(() => Object.defineProperty(process, "stdin", stdin));

    for (const [answer, text] of Object.entries({ no: "n\n", Enter: "\n", "Ctrl-D": "" })) {
        it(`makes up ask about the context and offer --kind, and do nothing after ${answer}`, async () => {
            type(text);
            await assert.rejects(up({}), /nothing was done/);
            assert.match(machine.printed, /npm run up -- --kind\n.*context production.*production\.test.*\[y\/N\] $/);
            assert.equal(fs.existsSync(path.join(machine.home, "cache")), false);
        });
    }

    it("leads to Pulumi's own preview and question after yes", async () => {
        type(" Yes\n");
        assert.equal(await up({}), 0);
        assert.match(machine.printed, /\[y\/N\]/);
        assert.doesNotMatch(update()!, /--yes/);
    });

    for (const [when, choice, isTTY] of [
        ["with --yes", { yes: true }, true],
        ["with --context", { context: "production" }, true],
        ["without a terminal", {}, false],
    ] as const) {
        it(`causes no question ${when}`, async () => {
            type("n\n", isTTY);
            assert.equal(await up(choice), 0);
            assert.doesNotMatch(machine.printed, /\[y\/N\]/);
            assert.ok(update());
        });
    }

    it("makes down ask too", async () => {
        type("\n");
        await assert.rejects(down({}), /nothing was done/);
        assert.match(machine.printed, /npm run down -- --kind\n.*context production/);
        assert.deepEqual(machine.calls("pulumi"), []);
    });

    it("makes the commands offer --kind if its context has no stack", async () => {
        type("", false);
        assert.equal(await down({}), 0);
        assert.match(machine.printed, /npm run down -- --kind\n[^]*nothing to destroy/);
        machine.stub("pulumi", "exit 1");
        await assert.rejects(
            withConnection({}, async () => undefined),
            /found no stack[^]*`-- --kind`/,
        );
    });

    it("makes up offer --kind if it names no usable context", async () => {
        machine.write("kubeconfig", JSON.stringify({ ...KUBECONFIG, "current-context": "" }));
        await assert.rejects(up({}), /no usable context[^]*-- --kind/);
        process.env.KUBECONFIG = path.join(machine.home, "missing");
        await assert.rejects(up({}), /no readable kubeconfig[^]*-- --kind/);
    });
});
