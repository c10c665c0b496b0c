// `npm test -- all` on a made-up checkout, with real mocha processes and tiers that only log their sessions.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import type { Options } from "../../../tools/test-runner/all";
import { releaseName, reserveName } from "../../../tools/test-runner/cluster-names";
import { readResultKey, SWITCHES } from "../../../tools/test-runner/results/key";
import { Results } from "../../../tools/test-runner/results/store";
import { sourceFiles } from "../../../tools/test-runner/source-files";
import { waitFor } from "../../support/shell/wait";

const PROGRAM = `
    const { runAllTests } = require("./tools/test-runner/all");
    const { mocha } = require("./tools/test-runner/mocha");
    const { sourceFiles } = require("./tools/test-runner/source-files");
    const [root, flags] = JSON.parse(process.env.ARGUMENTS);
    const tier = {
        name: "fake",
        files: () => sourceFiles(root, "tests/fake").map((file) => root + "/" + file),
        unavailable: () => undefined,
        open: ({ grep }) => ({
            prepare: async (files) => ({ argv: mocha(files, 60, grep), env: process.env }),
            cleanUp: async () => console.error("session closed"),
        }),
    };
    runAllTests(flags, { gate: [], rest: [], extended: [tier] }, root).then((status) => process.exit(status));`;

const PASSES = 'describe("suite", () => it("passes", () => {}));';
const SHARED = '// from "../../support/e2e/shared-stack"\n';

interface Running {
    output: { stdout: string; stderr: string };
    status: Promise<number | null>;
    stop(): void;
}

describe("npm test -- all", function () {
    this.timeout(120_000);
    let root: string;
    const cache = process.env.PULUMI_ETCD_CACHE;

    beforeEach(() => {
        root = fs.mkdtempSync(path.join(os.tmpdir(), "test-all-"));
        // A directory that does not count as a source.
        process.env.PULUMI_ETCD_CACHE = path.join(root, "dist");
    });

    afterEach(() => {
        fs.rmSync(root, { recursive: true, force: true });
        delete process.env.PULUMI_ETCD_CACHE;
        Object.assign(process.env, cache && { PULUMI_ETCD_CACHE: cache });
    });

    function write(name: string, text: string): void {
        fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
        fs.writeFileSync(path.join(root, name), text);
    }

    const writeTest = (name: string, text: string): void => write(`tests/fake/${name}.test.ts`, text);

    function start(flags: Options): Running {
        const child = spawn(process.execPath, ["--require", "tsx/cjs", "--eval", PROGRAM], {
            cwd: CHECKOUT,
            env: { ...process.env, ARGUMENTS: JSON.stringify([root, flags]), CI: "", TEST_SECONDS: "" },
        });
        const output = { stdout: "", stderr: "" };
        child.stdout.on("data", (data: Buffer) => (output.stdout += data));
        child.stderr.on("data", (data: Buffer) => (output.stderr += data));
        return { output, status: new Promise((resolve) => child.once("close", resolve)), stop: () => child.kill() };
    }

    async function run(flags: Options = {}): Promise<Running["output"] & { status: number | null; last: string }> {
        const running = start(flags);
        const status = await running.status;
        return { status, last: running.output.stdout.trimEnd().split("\n").pop()!, ...running.output };
    }

    it("skips only files that passed completely, until --fresh", async () => {
        writeTest("good", PASSES);
        writeTest("bad", 'it("fails", () => { throw new Error("no") });');
        writeTest("partial", `${PASSES} it("is pending");`);
        const first = await run();
        assert.deepEqual([first.status, first.last], [1, "2 passed, 1 failed"]);
        assert.match(first.stderr, /^tests\/fake\/good.test.ts +1 passed, 0 failed +\d+ s/m);
        const second = await run();
        assert.deepEqual([second.status, second.last], [1, "2 passed, 1 failed"]);
        assert.deepEqual(second.stderr.match(/\S+(?= +1 passed in an earlier run)/g), ["tests/fake/good.test.ts"]);
        assert.match((await run({ fresh: true, file: ["good"] })).stderr, /good.test.ts: begins/);
    });

    it("does not record a file of which --grep ran a part", async () => {
        writeTest("two", `${PASSES} it("other", () => {});`);
        assert.equal((await run({ grep: "other" })).last, "1 passed, 0 failed");
        assert.equal((await run()).last, "2 passed, 0 failed");
    });

    it("runs the files of the shared stack in one process, prints a failure at once, and resumes after a stop", async () => {
        writeTest("0-alone", PASSES);
        writeTest("a", `${SHARED} describe("a", () => it("shares", () => { globalThis.stack = 1 }));`);
        const fails = 'it("fails", () => { throw new Error("stack is " + globalThis.stack) })';
        writeTest("b", `${SHARED} describe("b", () => { ${fails}; it("hangs", () => new Promise(() => {})) });`);
        const running = start({ jobs: 2 });
        try {
            await waitFor("the other file", () => running.output.stderr.includes("0-alone.test.ts: 1 passed"));
            await waitFor("the failure", () => running.output.stdout.includes("stack is"));
            assert.match(running.output.stdout, /stack is 1/);
            assert.equal(fs.readdirSync(path.join(root, "dist/test-results")).length, 1);
        } finally {
            running.stop();
        }
        assert.equal(await running.status, 1);
        assert.equal(running.output.stderr.match(/session closed/g)?.length, 2);
        writeTest("b", SHARED + PASSES);
        const resumed = await run();
        assert.deepEqual([resumed.status, resumed.last], [0, "3 passed, 0 failed"]);
        assert.match(resumed.stderr, /0-alone.test.ts +1 passed in an earlier run/);
    });

    it("fails files that do not load, have no tests or fail a root hook, and replaces the session after a failure", async () => {
        writeTest("a-broken", 'throw new Error("cannot load");');
        writeTest("b-empty", "");
        writeTest("c-good", PASSES);
        writeTest("d-hook", `${PASSES} after(() => { throw new Error("leak") });`);
        const { status, last, stdout, stderr } = await run({ jobs: 1 });
        assert.deepEqual([status, last], [1, "2 passed, 3 failed"]);
        assert.match(stdout, /cannot load/);
        assert.match(stderr, /b-empty.test.ts .*nothing ran: a failure/);
        const steps = stderr.match(/[\w-]+(?=\.test\.ts: begins)|session closed/g);
        assert.deepEqual(steps, ["a-broken", "session closed", "b-empty", "c-good", "d-hook", "session closed"]);
        assert.equal(fs.readdirSync(path.join(root, "dist/test-results")).length, 1);
    });

    it("invalidates a record when an input changes, and only then", () => {
        writeTest("a", PASSES);
        const now = (env: NodeJS.ProcessEnv = {}): string => readResultKey(env, root)("file", ["tests/fake/a.test.ts"]);
        const invalidates = (name: string): boolean => {
            const before = now();
            write(name, "changed");
            return now() !== before;
        };
        const inputs = [
            ...["components/a/b.sh", "stacks/a.ts", "index.ts", "Pulumi.yaml", "package-lock.json", "tools/a.ts"],
            ...["examples/a.go", "tests/support/a.ts", "tests/chaos/faults/load.ts", "tests/fake/helper.ts"],
            ...["docs/operations.md", "tests/fake/a.test.ts"],
        ];
        const others = ["tests/seconds.json", "tests/fake/b.test.ts", "tools/x/node_modules/a.js"];
        assert.deepEqual([...inputs, ...others].filter(invalidates), inputs);
        assert.notEqual(now({ TEST_TLS: "off" }), now());
        assert.equal(now({ TEST_SECONDS: "yes" }), now());
        assert.notEqual(now({ ARCHIVE_SEEDS: "4" }), now());

        const other = path.join(root, "dist/other");
        write("dist/other/index.ts", "first");
        const first = now({ PROGRAM_UNDER_TEST: other });
        write("dist/other/index.ts", "second");
        assert.notEqual(now({ PROGRAM_UNDER_TEST: other }), first);

        const withStandIns = now({ PATH: other });
        fs.writeFileSync(path.join(other, "pulumi-resource-kubernetes"), "official", { mode: 0o755 });
        assert.notEqual(now({ PATH: other }), withStandIns);
    });

    it("has every variable in its key that changes what a resumable test does", () => {
        const read = sourceFiles(CHECKOUT, "tests")
            .filter((file) => file.endsWith(".ts") && !/^tests\/(bench|unit)\//.test(file))
            .flatMap(
                (file) => fs.readFileSync(path.join(CHECKOUT, file), "utf8").match(/(?<=process\.env\.)\w+/g) ?? [],
            );
        // The runner or the tests set these, or they only select tests or add output.
        const neutral =
            /^(PATH|KUBECONFIG|WORK_DIR|STORES|SECRETS_DIR|RESULTS_KEY|PULUMI_.*|INTERRUPTIONS.*|MONITORING_CURVES)$/;
        assert.ok(read.includes("ARCHIVE_SEEDS"));
        assert.deepEqual(
            read.filter((name) => !SWITCHES.test(name) && !neutral.test(name)),
            [],
        );
    });

    it("keeps the last result of each test, also after a kill in the middle of a write", () => {
        new Results("key").set("a", "failed");
        fs.appendFileSync(path.join(root, "dist/test-results/key.jsonl"), '\n["b","pas');
        new Results("key").set("a", "passed");
        assert.deepEqual(new Results("key").values(), ["passed"]);
        assert.deepEqual(new Results("other").values(), []);
    });

    it("gives each lane its own cluster name, and removes only the clusters of dead runs", async () => {
        const removed: string[] = [];
        const reserve = (): Promise<string> => reserveName("cluster", async (name) => void removed.push(name));
        // Our process ID with another start time identifies a process that no longer exists.
        write("dist/test-cluster-names/drills", `${process.pid} 0`);
        assert.deepEqual([await reserve(), await reserve()], ["cluster", "cluster-2"]);
        releaseName("cluster");
        assert.equal(await reserve(), "cluster");
        assert.deepEqual(removed, ["drills"]);
    });
});
