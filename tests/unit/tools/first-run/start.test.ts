// What tools/main.mjs does before it starts a command. It runs in a checkout of its own, with stubs for npm and tsx.
import assert from "node:assert/strict";
import { spawnSync, type SpawnSyncReturns } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../../tools/support/paths";
import { useMachine } from "../../../support/unit/machine";

describe("the start of an npm command", () => {
    const machine = useMachine();
    const packages = {
        "node_modules/tsx": { version: "1.0.0", dev: true },
        "node_modules/native": { version: "1.0.0", optional: true, os: [process.platform], cpu: [process.arch] },
    };
    const forWindows = { "node_modules/windows": { version: "1.0.0", optional: true, os: ["win32"] } };

    const read = (file: string): string => fs.readFileSync(path.join(CHECKOUT, file), "utf8");
    const copy = (file: string): string => machine.write(file, read(file));
    const start = (...options: string[]): SpawnSyncReturns<string> =>
        spawnSync(process.execPath, [...options, path.join(machine.home, "tools/main.mjs"), "up"], {
            encoding: "utf8",
        });

    /** Leaves what npm leaves after it has installed these packages. */
    function install(installed: object): void {
        machine.write("node_modules/.package-lock.json", JSON.stringify({ packages: installed }));
        for (const [directory, entry] of Object.entries(installed)) {
            machine.write(`${directory}/package.json`, JSON.stringify(entry ?? {}));
        }
    }

    function assertInstalls(): void {
        assert.equal(start().stdout, "started\n");
        assert.match(machine.calls("npm").join("\n"), /^ci --include=dev .*$/);
    }

    beforeEach(() => {
        copy("tools/main.mjs");
        machine.write("package-lock.json", JSON.stringify({ packages: { "": {}, ...packages, ...forWindows } }));
        machine.write("node_modules/tsx/index.js", 'console.log("started"); process.exit();');
        machine.stub("npm", "");
    });

    it("installs nothing after npm ci", () => {
        copy("package-lock.json");
        const hiddenLockfile = copy("node_modules/.package-lock.json");
        const installed = JSON.parse(fs.readFileSync(hiddenLockfile, "utf8")) as { packages: object };
        for (const directory of Object.keys(installed.packages)) {
            const { version } = JSON.parse(read(`${directory}/package.json`)) as { version: string };
            machine.write(`${directory}/package.json`, JSON.stringify({ version }));
        }
        assert.equal(start().stdout, "started\n");
        assert.deepEqual(machine.calls("npm"), []);
    });

    it("installs after npm install --package-lock-only, which also rewrites the hidden lockfile", () => {
        install(packages);
        machine.write("node_modules/tsx/package.json", JSON.stringify({ version: "0.9.0" }));
        assertInstalls();
    });

    const outdated: Record<string, object | undefined> = {
        "in a fresh clone": undefined,
        "after npm ci --omit=dev": { ...packages, "node_modules/tsx": undefined },
        "if the lockfile has another version": { ...packages, "node_modules/tsx": { version: "0.9.0" } },
        "if the lockfile has dropped a package": { ...packages, "node_modules/old": { version: "1.0.0" } },
        "in WSL, after npm ci on Windows": { ...packages, "node_modules/native": undefined, ...forWindows },
    };
    for (const [when, installed] of Object.entries(outdated)) {
        it(`installs ${when}`, () => {
            if (installed) {
                install(installed);
            }
            assertInstalls();
        });
    }

    it("says on Windows to use WSL 2, before it installs anything", () => {
        const windows = machine.write("windows.cjs", 'Object.defineProperty(process, "platform", { value: "win32" });');
        const { status, stdout, stderr } = start("--require", windows);
        assert.match(stderr, /WSL 2/);
        assert.deepEqual([status, stdout, machine.calls("npm")], [1, "", []]);
    });
});
