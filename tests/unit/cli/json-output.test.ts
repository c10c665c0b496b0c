// With -o json, standard output is one document for every outcome.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { useMachine } from "../../support/unit/machine";

const PROGRAM = process.env.PROGRAM_UNDER_TEST ?? CHECKOUT;

describe("-o json", function () {
    this.timeout(120_000);
    const machine = useMachine();

    function run(...args: string[]) {
        machine.stub("kubectl", "echo 'the server is down' >&2; exit 1");
        const command = [path.join(PROGRAM, "cli/bin/etcd-cluster"), ...args];
        const { status, stdout } = spawnSync(process.execPath, command, { cwd: machine.home, encoding: "utf8" });
        return { status, stdout };
    }

    const outcomes: [string, number, string, RegExp][] = [
        ["status", 1, "failed", /the server is down/],
        ["status --wtach", 2, "usage", /^unknown option '--wtach'/],
        ["backup", 2, "usage", /subcommand is missing/],
        ["member replace x", 2, "usage", /number at the end/],
        ["init taken --git file:///etcd", 3, "refused", /^taken is a file/],
    ];
    for (const [words, code, kind, message] of outcomes) {
        it(`reports the error of ${words}`, () => {
            machine.write("taken", "");
            const { status, stdout } = run(...words.split(" "), "-o", "json");
            const { error } = JSON.parse(stdout);
            assert.deepEqual([status, error.kind], [code, kind]);
            assert.match(error.message, message);
        });
    }

    it("leaves standard output empty after an error without it", () => {
        assert.deepEqual(run("status"), { status: 1, stdout: "" });
    });

    it("ends an interrupted array with the error, and adds nothing to a complete one", () => {
        const printed = (failure: string) => {
            const script = `const { printJsonArray, printJsonError } = require("./cli/terminal/output");
                printJsonArray((async function* () { yield 1; ${failure} })())
                    .catch(() => {})
                    .then(() => printJsonError({ kind: "failed", message: "cut" }));`;
            const args = ["--require", "tsx/cjs", "--eval", script];
            return JSON.parse(spawnSync(process.execPath, args, { cwd: PROGRAM, encoding: "utf8" }).stdout);
        };
        assert.deepEqual(printed("throw 0;"), [1, { error: { kind: "failed", message: "cut" } }]);
        assert.deepEqual(printed(""), [1]);
    });
});
