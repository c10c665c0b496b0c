// Static checks on the text of the scripts.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { scriptsFor, type Workload } from "../../components/etcd-cluster/resources/shared/scripts";
import { isEntryPoint, scriptNames, SCRIPTS, sourcedBy } from "../../tools/support/scripts";

const files = scriptNames();

/** The functions of a script, each with the comment above it (functions without a blank line between them share one). */
function functionsOf(text: string): { name: string; comment: string }[] {
    return text.split(/\n{2,}/).flatMap((paragraph) => {
        const names = [...paragraph.matchAll(/^(\w+)\(\) \{$/gm)].map((match) => match[1]!);
        const comment = /^(#.*\n)+/.exec(paragraph)?.[0] ?? "";
        return names.map((name) => ({ name, comment }));
    });
}

/** A script's functions, without comments and single-quoted text (awk programs and templates). */
function functionsWithBodies(text: string): { name: string; body: string }[] {
    const code = text
        .replaceAll(/^\s*#.*$/gm, "")
        // An apostrophe does not start a quoted string.
        .replaceAll(/(\w)'(\w)/g, "$1$2")
        .replaceAll(/'[^']*'/g, "''");
    return [...code.matchAll(/^(\w+)\(\) \{\n(.*?)^\}/gms)].map(([, name, body]) => ({ name: name!, body: body! }));
}

/** The lower-case variables that a function body assigns. */
function assignedIn(body: string): string[] {
    const values = [...body.matchAll(/(?:^|[;&|({]|\b(?:then|do|else))\s*([a-z_]\w*)=/gm)].map(([, name]) => name!);
    const loops = [...body.matchAll(/\bfor (\w+) in\b/g)].map(([, name]) => name!);
    const read = [...body.matchAll(/\bread -r ([a-z_ ]+)/g)].flatMap(([, names]) => names!.trim().split(/ +/));
    return [...new Set([...values, ...loops, ...read])].filter((name) => name === name.toLowerCase());
}

function localsOf(body: string): string[] {
    const lists = [...body.matchAll(/^\s*local (.*)$/gm)].map(([, list]) => list!.replaceAll(/"[^"]*"/g, ""));
    return lists.flatMap((list) => list.split(/\s+/).map((each) => each.replace(/=.*/, "")));
}

/** The globals that a module's functions set. Variables for one command, or for a child process, do not count. */
function globalsSetBy(text: string): string[] {
    const code = functionsWithBodies(text)
        .reduce((all, { body }) => all + body, "")
        .replaceAll(/\benv(?:\s+(?:[A-Z_]+=\S+|\\$))+/gm, "env");
    const assigned = [...code.matchAll(/(?<![\w$"-])([A-Z][A-Z_]+):?=|\bfor ([A-Z_]+) in/g)].map(
        ([, a, b]) => (a ?? b)!,
    );
    const read = [...code.matchAll(/\bread -r ([\w ]+)/g)].flatMap(([, names]) => names!.match(/\b[A-Z_]+\b/g) ?? []);
    return [...new Set([...assigned, ...read])].filter((name) => !/^(IFS|GO|ETCDCTL_|RCLONE_|NAME$)/.test(name)).sort();
}

const textOf = (name: string) => fs.readFileSync(path.join(SCRIPTS, name), "utf8");
const modules = files.filter((name) => !isEntryPoint(textOf(name)));
const entryPoints = files.filter((name) => !modules.includes(name));

/** Their pods lack the variables that lib/env.sh requires. */
const WITHOUT_ENVIRONMENT = ["migration/check-secret.sh", "migration/test-volume.sh"];

describe("the modules", () => {
    const owners = new Map(
        modules.flatMap((file) => functionsOf(textOf(file)).map(({ name }) => [name, file] as const)),
    );

    /** The other modules whose functions a script names. */
    function calledBy(file: string): string[] {
        const code = textOf(file).replaceAll(/(^|\s)#\s.*$/gm, "");
        const words = code.match(/\b[a-z]\w*_\w+|(?<=^\s*|(?:[;&|!(]|then|else|if) )(?:log|kube)(?= )/gm) ?? [];
        return [...new Set(words.flatMap((word) => owners.get(word) ?? []))].filter((owner) => owner !== file);
    }

    it("prefix every function with the module's name", () => {
        assert.ok(owners.size > 300);
        for (const [name, file] of owners) {
            assert.match(name, new RegExp(`^${path.basename(file, ".sh").replaceAll("-", "_")}(_|$)`), file);
        }
    });

    it("in lib/ call nothing outside lib/", () => {
        const called = modules.filter((file) => file.startsWith("lib/")).flatMap(calledBy);
        assert.ok(called.includes("lib/log.sh"));
        assert.deepEqual(
            called.filter((file) => !file.startsWith("lib/")),
            [],
        );
    });

    it("form no call cycle", () => {
        const finished = new Set<string>();
        const visit = (file: string, callers: string[]): void => {
            assert.ok(!callers.includes(file), [...callers, file].join(" -> "));
            if (!finished.has(file)) {
                calledBy(file).forEach((next) => visit(next, [...callers, file]));
                finished.add(file);
            }
        };
        modules.forEach((file) => visit(file, []));
    });

    it("are sourced by every entry point that reaches them, and by no other", () => {
        for (const entryPoint of entryPoints) {
            const needed = new Set([entryPoint, ...(WITHOUT_ENVIRONMENT.includes(entryPoint) ? [] : ["lib/env.sh"])]);
            // The loop also visits the modules that it adds.
            for (const file of needed) {
                calledBy(file).forEach((next) => needed.add(next));
            }
            assert.deepEqual([entryPoint, ...sourcedBy(textOf(entryPoint))].sort(), [...needed].sort());
        }
    });

    it("are shipped with each workload that sources them", () => {
        for (const entryPoint of entryPoints) {
            const workload = entryPoint.includes("/") ? (entryPoint.split("/")[0] as Workload) : "member";
            const shipped = scriptsFor(workload);
            assert.deepEqual(
                [entryPoint, ...sourcedBy(textOf(entryPoint))].filter((file) => !(file in shipped)),
                [],
            );
        }
    });

    // An accessor prints nothing for a field that it does not know.
    it("are asked only for fields that their accessors know", () => {
        const code = files
            .map(textOf)
            .join("\n")
            .replaceAll(/^\s*#.*$/gm, "");
        for (const accessor of ["membership_get", "pods_get", "causes_file_get", "observe_get"]) {
            const { body } = new RegExp(`^${accessor}\\(\\) \\{(?<body>.*?)^\\}`, "ms").exec(code)!.groups!;
            const calls = [...code.matchAll(new RegExp(`\\b${accessor} (\\S+)`, "g"))];
            assert.ok(calls.length > 0);
            for (const [call, field] of calls) {
                assert.ok(body!.match(/[a-z][a-z-]+/g)!.includes(field!), call);
            }
        }
    });

    it("list in their header the globals that their functions set", () => {
        for (const file of modules) {
            const expected = globalsSetBy(textOf(file)).join(" ") || "no globals";
            assert.equal(/^# Sets: (.*)$/m.exec(textOf(file))?.[1], expected, file);
        }
    });
});

describe("script text", () => {
    for (const name of files) {
        const text = fs.readFileSync(path.join(SCRIPTS, name), "utf8");

        it(`${name} parses in busybox ash`, () => {
            execFileSync("busybox", ["ash", "-n", path.join(SCRIPTS, name)], { stdio: "pipe" });
        });

        it(`${name} has a header comment`, () => {
            // Only etcdctl.sh is executed directly, in an image without /bin/sh.
            assert.match(text, name === "etcdctl.sh" ? /^#!\/toolbox\/sh\n# \S/ : /^#!\/bin\/sh\n# \S/);
        });

        it(`${name} documents every function`, () => {
            const silent = functionsOf(text).filter(({ name, comment }) => !new RegExp(`\\b${name}\\b`).test(comment));
            assert.deepEqual(silent, []);
        });

        it(`${name} declares every lower-case variable in a function as local`, () => {
            const left = functionsWithBodies(text).flatMap(({ name, body }) =>
                assignedIn(body)
                    .filter((variable) => !localsOf(body).includes(variable))
                    .map((variable) => `${variable} in ${name}`),
            );
            assert.deepEqual(left, []);
        });

        it(`${name} uses the wall clock only for logs, backups, restores and certificate expiry`, () => {
            const code = text.replaceAll(/^\s*#.*$/gm, "").replaceAll("date -u +%Y-%m-%dT%H:%M:%SZ", "");
            // Backup times and the expiry of certificates and requests are compared with other machines' clocks. A restore also derives its
            // first revision from the time, and a replacement reads the times of pods and records its own. Kept volumes
            // show the time of their recovery.
            const others = {
                "backup/": "date -u +%s",
                "snapshot.sh": "date -u +%s",
                "replace.sh": "date -u +%s",
                "lost.sh": 'date -u -d "@$(($(date -u +%s)',
                "kept.sh": 'date -u -d "@$time"',
                "request.sh": "date -u +%s",
                "expiry.sh": "date -u +%Y%m%d%H%M%S",
            };
            const allowed = Object.entries(others).find(([topic]) => name.includes(topic))?.[1];
            assert.doesNotMatch(allowed ? code.replaceAll(allowed, "") : code, /(?<!up to )\bdate\b/);
        });

        const libraries = sourcedBy(text).map(textOf).join("\n");

        it(`${name} and its modules have one default per variable and one function per name`, () => {
            // The check of the store has its own, shorter timeouts; backup-check.test.ts tests that they apply.
            const own = name === "backup/check.sh" ? text.replaceAll(/\$\{STORE_(RETRIES|PAUSE):-\d+\}/g, "") : text;
            const defaults = [...new Set((own + libraries).match(/\$\{[A-Z_]+:-\d+\}/g))];
            const variables = defaults.map((each) => each.slice(2, each.indexOf(":")));
            const names = [...variables, ...functionsOf(libraries).map((each) => each.name)];
            assert.deepEqual(names, [...new Set(names)]);
        });

        it(`${name} never evaluates text as code`, () => {
            const code = text.replaceAll(/^\s*#.*$/gm, "");
            assert.doesNotMatch(code, /\beval\b/);
            // A single-quoted constant cannot contain external input.
            assert.doesNotMatch(code, /\bsh -c (?!'[^']*' )/);
        });

        // The test harness still sets these for the scripts of earlier commits, so no other test would notice.
        it(`${name} reads no variable by its earlier name`, () => {
            assert.doesNotMatch(text, /\b(MARKER_NAME|VERDICT)\b/);
        });

        it(`${name} sets no ETCD_ variable`, () => {
            assert.doesNotMatch(text, /\bETCD_\w+=/);
        });
    }
});
