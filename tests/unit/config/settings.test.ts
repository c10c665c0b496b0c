// The settings table is consistent with itself and with the pages that it links to. `npm run lint` checks the files
// that are generated from it.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { EACH_SETTING, KEYS, TOPICS } from "../../../components/etcd-cluster/settings/topics";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { clusterArgs } from "../../../stacks/config";
import { examplePaths, examplesOf } from "../../../tools/codegen/settings/examples";

const ROOT = path.join(__dirname, "../../..");
const read = (file: string) => fs.readFileSync(path.join(ROOT, file), "utf8");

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
    it("each appear under exactly one topic", () => {
        assert.deepEqual(Object.values(TOPICS).flatMap(Object.keys), KEYS);
    });

    it("all have examples, which pass validation", () => {
        for (const [key, setting] of EACH_SETTING) {
            assert.notEqual(examplesOf(setting).length, 0, `give ${key} examples`);
            for (const value of examplesOf(setting)) {
                assert.deepEqual(problemsOf({ ...setting.needs, [key]: value }), [], key);
            }
        }
    });

    it("have example commands that set the first example", () => {
        const withCommands = EACH_SETTING.filter(([key, setting]) => examplePaths(key, setting).length > 0);
        assert.ok(withCommands.length >= 8);
        try {
            for (const [key, setting] of withCommands) {
                pulumi.runtime.setAllConfig(configAfter(Object.fromEntries(examplePaths(key, setting))));
                const args = clusterArgs(new pulumi.Config("etcd"));
                assert.deepEqual(args, { ...setting.needs, [key]: examplesOf(setting)[0] });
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
