// Static checks on the text of the scripts. Each test is one rule, and lists the places that break it.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { jobScripts, scriptsFor } from "../../components/etcd-cluster/resources/shared/scripts";
import { isEntryPoint, scriptNames, SCRIPTS, sourcedBy } from "../../tools/support/scripts";
import { Shell, voter } from "../support/shell/functions";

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

const textOf = (name: string): string => fs.readFileSync(path.join(SCRIPTS, name), "utf8");
const codeOf = (name: string): string => textOf(name).replaceAll(/^\s*#.*$/gm, "");
const matches = (text: string, pattern: RegExp): string[] => text.match(pattern) ?? [];
const captures = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, first]) => first!);

const modules = files.filter((name) => !isEntryPoint(textOf(name)));
const entryPoints = files.filter((name) => !modules.includes(name));
const TIMEOUTS = "lib/timeouts.sh";

/** Their pods lack the variables that lib/env.sh requires. */
const WITHOUT_ENVIRONMENT = ["migration/check-secret.sh", "migration/test-volume.sh"];

const namesIn = (file: string): string[] => functionsOf(textOf(file)).map(({ name }) => name);
const owners = new Map(modules.flatMap((file) => namesIn(file).map((name) => [name, file] as const)));

/** The script, and everything that it sources directly or indirectly. */
const loadedBy = (file: string): string[] => [file, ...sourcedBy(textOf(file)).flatMap(loadedBy)];

/** The other modules whose functions a script names. */
function calledBy(file: string): string[] {
    const code = textOf(file).replaceAll(/(^|\s)#\s.*$/gm, "");
    const words = matches(code, /\b[a-z]\w*_\w+|(?<=^\s*|(?:[;&|!(]|then|else|if) )(?:log|kube)(?= )/gm);
    return [...new Set(words.flatMap((word) => owners.get(word) ?? []))].filter((owner) => owner !== file);
}

/** The modules that a script calls directly or indirectly. */
function reachedBy(file: string): string[] {
    const reached = new Set(calledBy(file));
    // The loop also visits the modules that it adds.
    for (const each of reached) {
        calledBy(each).forEach((next) => reached.add(next));
    }
    return [...reached];
}

/** Defines one test, which fails with "FILE: VIOLATION" for each violation in `scripts`. */
function rule(title: string, scripts: string[], violations: (file: string) => string[]): void {
    it(title, () => {
        assert.ok(scripts.length > 0);
        assert.deepEqual(
            scripts.flatMap((file) => violations(file).map((violation) => `${file}: ${violation}`)),
            [],
        );
    });
}

describe("every script", () => {
    rule("parses in busybox ash", files, (file) => {
        const { status, stderr } = spawnSync("busybox", ["ash", "-n", path.join(SCRIPTS, file)], { encoding: "utf8" });
        return status === 0 ? [] : [stderr];
    });

    rule("has a header comment", files, (file) => {
        // Only etcdctl.sh is executed directly, in an image without /bin/sh.
        const header = file === "etcdctl.sh" ? /^#!\/toolbox\/sh\n# \S/ : /^#!\/bin\/sh\n# \S/;
        return header.test(textOf(file)) ? [] : [`does not match ${header}`];
    });

    rule("documents every function", files, (file) =>
        functionsOf(textOf(file))
            .filter(({ name, comment }) => !new RegExp(`\\b${name}\\b`).test(comment))
            .map(({ name }) => name),
    );

    const allNames = files.flatMap(namesIn);
    rule("gives each function but main a name that no other function has", files, (file) =>
        namesIn(file).filter((name) => name !== "main" && allNames.indexOf(name) !== allNames.lastIndexOf(name)),
    );

    rule("declares every lower-case variable in a function as local", files, (file) =>
        functionsWithBodies(textOf(file)).flatMap(({ name, body }) =>
            assignedIn(body)
                .filter((variable) => !localsOf(body).includes(variable))
                .map((variable) => `${variable} in ${name}`),
        ),
    );

    // Backup times and the expiry of certificates and requests are compared with other machines' clocks. A restore also derives its
    // first revision from the time, and a replacement reads the times of pods and records its own. Kept volumes show the time of
    // their recovery, and a report shows the node's time.
    const WALL_CLOCK = {
        "backup/": "date -u +%s",
        "lib/snapshot.sh": "date -u +%s",
        "member/recovery/restore.sh": "date -u +%s",
        "replace/replace.sh": "date -u +%s",
        "replace/lost.sh": 'date -u -d "@$(($(date -u +%s)',
        "lib/kept.sh": 'date -u -d "@$time"',
        "lib/request.sh": "date -u +%s",
        "member/for-cli/report.sh": "date -u +%s",
        "member/expiry.sh": "date -u +%Y%m%d%H%M%S",
    };
    rule("uses the wall clock only for logs, backups, restores and certificate expiry", files, (file) => {
        const allowed = Object.entries(WALL_CLOCK).find(([start]) => file.startsWith(start))?.[1];
        const code = codeOf(file).replaceAll("date -u +%Y-%m-%dT%H:%M:%SZ", "");
        return matches(allowed ? code.replaceAll(allowed, "") : code, /(?<!up to )\bdate\b.*/g);
    });

    // A single-quoted constant cannot contain external input.
    rule("never evaluates text as code", files, (file) => matches(codeOf(file), /\beval\b.*|\bsh -c (?!'[^']*' ).*/g));

    rule("starts no program from awk, which would need the /bin/sh that the etcd image lacks", files, (file) =>
        matches(textOf(file), /\| *getline\b|\bsystem\(/g),
    );

    rule("sets no ETCD_ variable", files, (file) => matches(textOf(file), /\bETCD_\w+=/g));

    /** For each accessor, an argument for which every field has a value. It prints nothing for a field that it does not know. */
    const ACCESSORS = {
        membership_get: voter(0),
        pods_get: "0",
        causes_file_get: "0 image final text",
        observe_get: 'waiting set-0 etcd ErrImagePull "text"',
    };
    rule("asks the accessors only for fields that they know", files, (file) =>
        Object.entries(ACCESSORS).flatMap(([accessor, argument]) =>
            [...new Set(captures(codeOf(file), new RegExp(`\\b${accessor} (\\S+)`, "g")))]
                .filter((field) => {
                    const shell = new Shell(["rollout/rollout"]).has("state/pods", "0 uid new True yes");
                    return shell.run(`${accessor} '${field}' '${argument}'`).out.length === 0;
                })
                .map((field) => `${accessor} ${field}`),
        ),
    );
});

describe("every module", () => {
    it("is found with its functions and calls", () => {
        assert.ok(owners.size > 300);
        assert.ok(calledBy("lib/kube.sh").includes("lib/log.sh"));
    });

    rule("prefixes every function with its name", modules, (file) => {
        const prefix = new RegExp(`^${path.basename(file, ".sh").replaceAll("-", "_")}(_|$)`);
        return namesIn(file).filter((name) => !prefix.test(name));
    });

    const isLibrary = (file: string): boolean => file.startsWith("lib/");
    rule("in lib/ calls nothing outside lib/", modules.filter(isLibrary), (file) =>
        calledBy(file).filter((called) => !isLibrary(called)),
    );

    rule("is in no call cycle", modules, (file) =>
        reachedBy(file).includes(file) ? calledBy(file).filter((next) => reachedBy(next).includes(file)) : [],
    );

    rule("lists in its header the globals that its functions set", modules, (file) => {
        const expected = globalsSetBy(textOf(file)).join(" ");
        return (/^# Sets: (.*)$/m.exec(textOf(file))?.[1] ?? "") === expected ? [] : [`sets ${expected || "none"}`];
    });
});

describe("every entry point", () => {
    rule("sources exactly the modules that it reaches", entryPoints, (file) => {
        const needed = new Set([...(WITHOUT_ENVIRONMENT.includes(file) ? [] : ["lib/env.sh"]), ...reachedBy(file)]);
        const surplus = sourcedBy(textOf(file)).filter((module) => !needed.delete(module));
        return [...surplus.map((module) => `needs no ${module}`), ...[...needed].map((module) => `lacks ${module}`)];
    });

    const ofMembers = scriptsFor("member");
    rule("is shipped with every file that it names", entryPoints, (file) => {
        const shipped = file in ofMembers ? ofMembers : Object.assign({}, ...jobScripts());
        const named = loadedBy(file).flatMap((each) => captures(codeOf(each), /"\$SCRIPTS_DIR\/([^"]+)"/g));
        return [file, ...named].filter((each) => !(each in shipped));
    });

    rule("has one default for each variable", entryPoints, (file) => {
        const defaults = [...new Set(matches(loadedBy(file).map(codeOf).join("\n"), /\$\{[A-Z_]+:-\d+\}/g))];
        const variables = defaults.map((each) => each.slice(2, each.indexOf(":")));
        return variables.filter((variable, index) => variables.indexOf(variable) !== index);
    });
});

describe("the members' timeouts", () => {
    const constants = captures(codeOf(TIMEOUTS), /^(\w+)=/gm);
    const others = files.filter((file) => file !== TIMEOUTS);

    rule(
        "are not written as numbers outside lib/timeouts.sh",
        others.filter((file) => /^(lib|member)\/|^[^/]+$/.test(file)),
        (file) =>
            matches(
                codeOf(file),
                /\btimeout \d+|timeout=\d+|\bclock_(elapsed|is_recent) ("\$\(.*?\)"|"[^"]*") (\d+|\$\(\(.*?\b\d+)|^\w+_SECONDS=/gim,
            ),
    );

    // Every pod loads the constants first, so a Job's default of the same name would never apply.
    rule("are set by no other script", others, (file) =>
        constants.filter((name) => new RegExp(`\\b${name}=`).test(codeOf(file))),
    );

    rule("each have a reason and a use", [TIMEOUTS], (file) => {
        const used = new Set(matches(others.map(codeOf).join("\n"), /\w+_SECONDS\b/g));
        return constants.filter((name) => !used.has(name) || !new RegExp(`^${name}=.* # \\S`, "m").test(textOf(file)));
    });
});
