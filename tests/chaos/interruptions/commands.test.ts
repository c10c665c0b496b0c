// A run discovers its kill points from a fixed list of commands. These tests check that the list is complete.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { SCRIPTS } from "../../../tools/support/scripts";
import { codeOf, HARMLESS, POINTS, programsCalled } from "./commands";

const code = [...codeOf(SCRIPTS).values()];

describe("the commands that are kill points", () => {
    it("include every command with side effects that the scripts call", () => {
        const applets = execFileSync("busybox", ["--list"], { encoding: "utf8" }).trim().split("\n");
        const called = programsCalled(code, new Set([...applets, ...POINTS]));
        const unknown = called.filter((program) => !HARMLESS.has(program) && !POINTS.has(program));
        assert.deepEqual(
            unknown,
            [],
            "classify these commands in commands.ts; each one with side effects needs a function in shim.sh",
        );
        // Check that the search itself works.
        const expected = ["etcd", "etcdctl", "kill", "kubectl", "mkdir", "mv", "rm", "sync", "timeout", "wget"];
        assert.deepEqual(
            expected.filter((program) => !called.includes(program)),
            [],
        );
    });

    it("are functions of the shim, unless they run under timeout", () => {
        const shim = fs.readFileSync(path.join(__dirname, "shim.sh"), "utf8");
        const functions = [...shim.matchAll(/^(\w+)\(\) \{/gm)].map(([, name]) => name!);
        const alone = code.map((text) => text.replaceAll(/\btimeout \S+ \w+/g, "timeout"));
        assert.deepEqual(
            programsCalled(alone, POINTS).filter((program) => !functions.includes(program)),
            [],
        );
    });
});
