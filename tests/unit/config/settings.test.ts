// The settings table is consistent with itself, the doc comments in each args.ts and the pages that it links to. `npm run lint` checks
// the files that are generated from it.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import * as pulumi from "@pulumi/pulumi";
import ts from "typescript";

import type { EtcdClusterArgs } from "../../../components";
import { EACH_SETTING, KEYS, TOPICS } from "../../../components/etcd-cluster/settings/topics";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { clusterArgs } from "../../../stacks/config";

const ROOT = path.join(__dirname, "../../..");
const read = (file: string) => fs.readFileSync(path.join(ROOT, file), "utf8");

/** The `@default` tag of each argument. */
function documentedDefaults(): Map<string, string> {
    const directory = "components/etcd-cluster";
    const files = fs.readdirSync(path.join(ROOT, directory), { recursive: true, encoding: "utf8" });
    const interfaces = files
        .filter((name) => path.basename(name) === "args.ts")
        .flatMap((name) => {
            const file = ts.createSourceFile(name, read(`${directory}/${name}`), ts.ScriptTarget.Latest, true);
            return file.statements.filter(ts.isInterfaceDeclaration);
        });
    const declarationOf = (wanted: string) => interfaces.find(({ name }) => name.text === wanted)!;
    const topics = declarationOf("EtcdClusterArgs").heritageClauses![0]!.types;
    return new Map(
        topics
            .flatMap(({ expression }) => [...declarationOf(expression.getText()).members])
            .map((member) => {
                const tag = ts.getJSDocTags(member).find(({ tagName }) => tagName.text === "default");
                return [(member.name as ts.Identifier).text, ts.getTextOfJSDocComment(tag?.comment) ?? ""];
            }),
    );
}

/** The stack configuration after `pulumi config set --path PATH VALUE` for each entry. */
function configAfter(example: Record<string, string>): Record<string, string> {
    const root: Record<string, unknown> = {};
    for (const [configPath, value] of Object.entries(example)) {
        const steps = [...configPath.matchAll(/\["([^"]+)"\]|(\w+)/g)].map(([, quoted, name]) => (quoted ?? name)!);
        let parent = root;
        for (const [index, step] of steps.slice(0, -1).entries()) {
            parent = (parent[step] ??= /^\d+$/.test(steps[index + 1]!) ? [] : {}) as Record<string, unknown>;
        }
        // The CLI stores integers and booleans unquoted.
        parent[steps.at(-1)!] = /^(\d+|true|false)$/.test(value) ? JSON.parse(value) : value;
    }
    const asText = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
    return Object.fromEntries(Object.entries(root).map(([key, value]) => [`etcd:${key}`, asText(value)]));
}

/** The anchor that GitHub generates for a heading. */
const anchorOf = (heading: string) =>
    heading
        .toLowerCase()
        .replace(/[^\w -]/g, "")
        .replace(/ /g, "-");

describe("settings", () => {
    it("have the same order and defaults as the arguments", () => {
        const documented = documentedDefaults();
        assert.deepEqual([...documented.keys()], KEYS);
        for (const [key, setting] of EACH_SETTING) {
            if (setting.default !== undefined) {
                assert.equal(documented.get(key), JSON.stringify(setting.default), key);
            }
        }
    });

    it("each appear under exactly one topic", () => {
        assert.deepEqual(Object.values(TOPICS).flatMap(Object.keys), KEYS);
    });

    it("have examples that pass validation", () => {
        const withExample = EACH_SETTING.filter(([, { example }]) => example !== undefined);
        assert.ok(withExample.length >= 8);
        try {
            for (const [key, { example }] of withExample) {
                pulumi.runtime.setAllConfig(configAfter(example!));
                const args = clusterArgs(new pulumi.Config("etcd"));
                assert.notEqual(args[key], undefined, key);
                assert.deepEqual(problemsOf(args), [], key);
            }
        } finally {
            pulumi.runtime.setAllConfig({});
        }
    });

    it("keep commands out of their descriptions, where no test would check them", () => {
        for (const [key, { description }] of EACH_SETTING) {
            assert.doesNotMatch(description, /pulumi config set/, key);
        }
    });

    it("have defaults that are valid together", () => {
        const defaults = Object.fromEntries(EACH_SETTING.map(([key, setting]) => [key, setting.default]));
        assert.deepEqual(problemsOf(defaults as EtcdClusterArgs), []);
    });

    it("say that a change is refused exactly if they are immutable", () => {
        for (const [key, { change, refusal }] of EACH_SETTING) {
            assert.equal(change.startsWith("is refused"), refusal !== undefined, key);
        }
    });

    it("have texts that fit in a table cell, and link to headings that exist", () => {
        for (const [key, { description, change, refusal = "", allowed }] of EACH_SETTING) {
            for (const text of [description, change, refusal, allowed]) {
                assert.doesNotMatch(text, /[|\n]|\.$/, key);
            }
            for (const [, file, anchor] of `${description} ${change}`.matchAll(/\]\(([^)#]*)#([^)]*)\)/g)) {
                const anchors = [...read(file!).matchAll(/^#+ (.*)$/gm)].map(([, heading]) => anchorOf(heading!));
                assert.ok(anchors.includes(anchor!), `${key} points to ${file}#${anchor}`);
            }
        }
    });

    it("do not take a valid 0 for an unset key", () => {
        const ambiguous = EACH_SETTING.filter(
            ([, setting]) =>
                setting.kind === "integer" && setting.check(0) && setting.default === undefined && !setting.unset,
        );
        assert.deepEqual(
            ambiguous.map(([key]) => key),
            [],
            "give these settings unset: -1",
        );
    });
});
