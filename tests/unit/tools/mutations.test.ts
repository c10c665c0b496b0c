// Tests how the mutation tool finds and mutates guards, and that instrumenting a script does not change its behaviour.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { allMutants } from "../../../tools/test-runner/mutations";
import { explanations, stale } from "../../../tools/test-runner/mutations/explained";
import { findGuards } from "../../../tools/test-runner/mutations/guards";
import { instrument } from "../../../tools/test-runner/mutations/instrument";
import { mutantsOf } from "../../../tools/test-runner/mutations/mutants";
import { summarize } from "../../../tools/test-runner/mutations/report";
import { parse } from "../../../tools/test-runner/mutations/syntax";
import { scripts, testFiles } from "../../../tools/test-runner/mutations/files";
import { batches, tryMutant, unitsFor } from "../../../tools/test-runner/mutations/try";

/** Maps "NUMBER:KIND" to the mutated body, for each mutant of a function body. */
async function mutants(body: string): Promise<Record<string, string>> {
    const text = `#!/bin/sh\nf() {\n${body}\n}\n`;
    const guards = await findGuards("x.sh", text);
    const made = guards.flatMap((guard) => mutantsOf(guard, text));
    return Object.fromEntries(
        made.map(({ id, text }) => [
            id.replace("x.sh:f:", ""),
            text.slice("#!/bin/sh\nf() {\n".length, -"\n}\n".length),
        ]),
    );
}

describe("guards of a script", () => {
    it("include conditions, whose mutants keep their side effects", async () => {
        assert.deepEqual(await mutants("if ! fetch a >/dev/null; then b; fi\nc"), {
            "1:true": "if { ! fetch a >/dev/null || true; }; then b; fi\nc",
            "1:false": "if { ! fetch a >/dev/null && false; }; then b; fi\nc",
        });
        assert.deepEqual(Object.keys(await mutants("until a; do b; done\nwhile :; do c; done\nd")), [
            "1:true",
            "1:false",
        ]);
        assert.deepEqual(Object.keys(await mutants("if a; then b; elif c; then d; fi\ne")), [
            ...["1:true", "1:false"],
            ...["2:true", "2:false"],
        ]);
    });

    it("include tests, which are replaced outright", async () => {
        assert.deepEqual(await mutants('if [ -e "$x" ]; then b; fi\nc'), {
            "1:true": "if true; then b; fi\nc",
            "1:false": "if false; then b; fi\nc",
        });
    });

    it("include each operand of a list, and the whole list with the opposite result", async () => {
        assert.deepEqual(await mutants("if a && [ b ] && c >/dev/null; then d; fi\ne"), {
            "1:false": "if { a && [ b ] && c >/dev/null && false; }; then d; fi\ne",
            "2:true": "if { a || true; } && [ b ] && c >/dev/null; then d; fi\ne",
            "3:true": "if a && true && c >/dev/null; then d; fi\ne",
            "4:true": "if a && [ b ] && { c >/dev/null || true; }; then d; fi\ne",
        });
        assert.deepEqual(await mutants("if a || b; then d; fi\ne"), {
            "1:true": "if { a || b || true; }; then d; fi\ne",
            "2:false": "if { a && false; } || b; then d; fi\ne",
            "3:false": "if a || { b && false; }; then d; fi\ne",
        });
    });

    it("include the condition of an action, but not the action", async () => {
        assert.deepEqual(Object.keys(await mutants("a || return 1\nb")), ["1:true", "1:false"]);
        assert.deepEqual(Object.keys(await mutants("a && b || return 1\nc")), ["1:false", "2:true", "3:true"]);
        assert.deepEqual(Object.keys(await mutants('a || true\nb || log "$x"\nc || status d\ne')), []);
        assert.deepEqual(Object.keys(await mutants("while read -r a && b; do c; done <d\ne")), ["1:false", "2:true"]);
    });

    it("include the predicate that ends a function", async () => {
        assert.deepEqual(Object.keys(await mutants("a\n[ -n x ] && ! b")), ["1:false", "2:true", "3:true"]);
        assert.deepEqual(Object.keys(await mutants("a || { b && c; }")), [
            "1:true",
            "2:false",
            "3:false",
            "4:true",
            "5:true",
        ]);
        assert.deepEqual(Object.keys(await mutants("[ -n x ]")), ["1:true", "1:false"]);
        assert.deepEqual(Object.keys(await mutants("[ -n x ]\na")), []);
    });

    it("include the arms of a case", async () => {
        assert.deepEqual(await mutants("case $a in\nb | c) d ;;\n*) e ;;\nesac"), {
            "1:gone": "case $a in\n\n*) e ;;\nesac",
            "1:always": "case $a in\n*) d ;;\n*) e ;;\nesac",
            "1:without1": "case $a in\nc) d ;;\n*) e ;;\nesac",
            "1:without2": "case $a in\nb) d ;;\n*) e ;;\nesac",
            "2:gone": "case $a in\nb | c) d ;;\n\nesac",
        });
    });
});

describe("mutants of the scripts", () => {
    it("are numerous, are valid shell, and have unique IDs", async () => {
        const all = await allMutants();
        assert.ok(all.length > 300, `only ${all.length}`);
        assert.equal(new Set(all.map(({ id }) => id)).size, all.length);
        // One shell for all of them: each as a function that is never called.
        const whole = all.map(({ text }, i) => `never_${i}() {\n${text}\n}`).join("\n");
        const { status, stderr } = spawnSync("sh", ["-n"], { input: whole, encoding: "utf8" });
        assert.equal(status, 0, stderr);
    });

    it("come from syntax trees in which no keyword is parsed as a command, which would hide its guard", async () => {
        for (const { name, text } of scripts()) {
            const programs = (await parse(text)).descendantsOfType("command_name").map((node) => node.text);
            assert.deepEqual(
                programs.filter((word) => /^(if|elif|then|while|until|for|do|case)$/.test(word)),
                [],
                name,
            );
        }
    });

    it("exist for every entry of explained.yaml", async () => {
        const entries = explanations();
        assert.deepEqual(stale(entries, await allMutants()), []);
        entries.forEach(({ id, why }) => assert.ok(why, `${id} is not explained`));
    });

    it("make an explanation stale when their line changes", async () => {
        const [mutant] = await allMutants();
        const { id, guard } = mutant!;
        const line = guard.source;
        assert.deepEqual(stale([{ id, line, why: "so" }], [mutant!]), []);
        assert.deepEqual(stale([{ id, line: "other", why: "so" }], [mutant!]), [id]);
        assert.deepEqual(stale([{ id: "gone.sh:f:1:true", line, why: "so" }], [mutant!]), ["gone.sh:f:1:true"]);
    });

    it("run against the tests in which the guard has the opposite result, quickest first", async () => {
        const [mutant] = await allMutants();
        const unit = (title: string, milliseconds: number, reached: string[]) => ({
            ...{ title, milliseconds, reached },
            ...{ suite: false, file: "x.test.ts" },
        });
        const units = [unit("dear", 9, mutant!.needs), unit("elsewhere", 1, ["x"]), unit("cheap", 5, mutant!.needs)];
        assert.deepEqual(
            unitsFor(mutant!, units).map(({ title }) => title),
            ["cheap", "dear"],
        );
        const sizes = batches([80, 90, 100, 200, 300].map((milliseconds) => unit("", milliseconds, [])));
        assert.deepEqual(
            sizes.map(({ length }) => length),
            [2, 2, 1],
        );
    });

    it("run against the function tests, but not against those that only read the scripts", () => {
        const names = testFiles().map((file) => path.basename(file));
        assert.ok(names.includes("start.test.ts"));
        assert.ok(!names.includes("loss.test.ts") && !names.includes("static.test.ts"));
        assert.ok(!names.includes("state-tables.test.ts"));
    });

    it("are caught only by a test that passes without them", async () => {
        const [mutant] = await allMutants();
        const units = [{ title: "a", suite: false, milliseconds: 1, reached: mutant!.needs, file: "x.test.ts" }];
        const failure = { title: "a", unit: "a" };
        const tried = (fails: (isBroken: boolean) => boolean, among = units) =>
            tryMutant(mutant!, among, {
                run: async (_, changed) => ({ units, ...(fails(changed !== undefined) && { failure }) }),
            });
        assert.deepEqual(await tried((isBroken) => isBroken), { result: "caught", by: "a" });
        assert.deepEqual(await tried(() => false), { result: "survived" });
        assert.deepEqual(await tried(() => true, []), { result: "not covered" });
        await assert.rejects(
            tried(() => true),
            /"a" does not pass alone/,
        );
    });

    it("are counted in the summary, where one without a result is a survivor", async () => {
        const mutants = (await allMutants()).slice(0, 4);
        const [caught, explained, survivor, untried] = mutants;
        const outcomes = new Map([
            [caught, { result: "caught" as const }],
            [survivor, { result: "survived" as const }],
        ]);
        const results = new Map([...outcomes].map(([mutant, outcome]) => [mutant!.id, outcome]));
        const { survivors, totals } = summarize(mutants, results, new Set([explained!.id]));
        assert.equal(totals, "4 mutants, 1 caught, 2 survived, 1 explained");
        assert.deepEqual(
            survivors.map((line) => line.split("  line ")[0]),
            [`survived: ${survivor!.id}`, `no answer: ${untried!.id}`],
        );
    });
});

describe("instrumented scripts", () => {
    const script = [
        "#!/bin/sh",
        "set -eu",
        'answer() { [ "$1" = yes ] && [ "$2" = yes ]; }',
        'status_of() { (exit "$1") || return; }',
        "word() { case $1 in a | b) echo ab ;; c) ;; esac; }",
        "if ! answer yes no; then echo no; fi",
        "if answer yes yes || false; then echo yes; fi",
        "status_of 7 || echo $?",
        "word b; word c; word d",
        "",
    ].join("\n");

    it("keep their output and status, and log each guard's result", async () => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "notes-"));
        try {
            const notes = path.join(directory, "notes");
            const noting = instrument(script, await findGuards("x.sh", script), notes);
            const run = (text: string) => spawnSync("sh", ["-s"], { input: text, encoding: "utf8" });
            const [plain, noted] = [run(script), run(noting)];
            assert.deepEqual([noted.status, noted.stdout, noted.stderr], [0, plain.stdout, ""]);
            assert.equal(plain.stdout, "no\nyes\n7\nab\n");
            const lines = new Set(fs.readFileSync(notes, "utf8").trim().split("\n"));
            for (const line of [
                "x.sh:answer:1 true",
                "x.sh:answer:1 false",
                "x.sh:answer:2 true",
                "x.sh:status_of:1 false",
                "x.sh:word:1 taken",
                "x.sh:word:2 taken",
                "x.sh:word:2+ taken",
            ]) {
                assert.ok(lines.has(line), line);
            }
            assert.ok(!lines.has("x.sh:answer:2 false"));
        } finally {
            fs.rmSync(directory, { recursive: true, force: true });
        }
    });
});
