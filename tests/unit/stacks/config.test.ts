// Pulumi.yaml and stacks/config.ts agree, and values reach the component as the user wrote them.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";

import { EACH_SETTING, KEYS } from "../../../components/etcd-cluster/settings/topics";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { clusterArgs } from "../../../stacks/config";

const ROOT = path.join(__dirname, "../../..");
const read = (file: string) => fs.readFileSync(path.join(ROOT, file), "utf8");

interface Key {
    type?: string;
    default: unknown;
    description: string;
}
const project = parse(read("Pulumi.yaml")) as { name: string; runtime: unknown; config: Record<string, Key> };

const TEXT_KINDS = ["text", "integer", "boolean"];
const OBJECT_KEYS = EACH_SETTING.filter(([, { kind }]) => !TEXT_KINDS.includes(kind)).map(([key]) => key as string);

function configured(settings: Record<string, string>): object {
    const full = Object.entries(settings).map(([key, value]) => [`etcd:${key}`, value]);
    pulumi.runtime.setAllConfig(Object.fromEntries(full));
    return clusterArgs(new pulumi.Config("etcd"));
}

/** The defaults as the engine passes them to the program. */
const DEFAULTS = Object.fromEntries(
    Object.entries(project.config).map(([key, { default: value }]) => [
        key,
        typeof value === "string" ? value : JSON.stringify(value),
    ]),
);

describe("configuration", () => {
    it("describes each key, with a default and without a type, whose errors would hide all other problems", () => {
        assert.equal(project.name, "etcd");
        const options = { packagemanager: "npm", tsconfig: "tsconfig.pulumi.json" };
        assert.deepEqual(project.runtime, { name: "nodejs", options });
        for (const [key, { type, default: value, description }] of Object.entries(project.config)) {
            assert.equal(type, undefined, key);
            assert.notEqual(value, undefined, key);
            assert.ok(description.length > 20, key);
        }
    });

    it("gives each instruction its own line, and names a default only if the key has a derived one", () => {
        assert.deepEqual(project.config.imagePullSecrets!.description.split("\n"), [
            "Pull Secrets for a private registry.",
            "A change restarts one member at a time.",
            "Example:",
            "  pulumi config set --path 'imagePullSecrets[0]' registry",
        ]);
        assert.match(project.config.rootPassword!.description, /--secret\.\nIf not set: generated\.\n/);
    });

    it("has every key that the component knows, and no other", () => {
        const bad = Object.fromEntries(Object.keys(project.config).map((key) => [key, "\u0000"]));
        const args = configured(bad);
        assert.deepEqual(Object.keys(args).sort(), Object.keys(project.config).sort());
        // Every key is reported under its own name, and none as unknown.
        const problems = problemsOf(args);
        assert.deepEqual(problems.map(({ key }) => key).sort(), Object.keys(project.config).sort());
        assert.ok(problems.every(({ fix }) => !fix?.includes("no such setting")));
    });

    it("leaves derived defaults to the component", () => {
        // Only constant defaults are passed on. The other values in Pulumi.yaml mean "not set".
        const own = EACH_SETTING.filter(([, setting]) => setting.default !== undefined);
        assert.deepEqual(configured(DEFAULTS), Object.fromEntries(own.map(([key, setting]) => [key, setting.default])));
        assert.deepEqual(resolve(configured(DEFAULTS)), resolve({}));
        assert.deepEqual(problemsOf(configured(DEFAULTS)), []);
        assert.deepEqual(configured({}), {});
    });

    it("converts numbers, booleans and objects", () => {
        const settings = {
            replicas: "5",
            nodePort: "30001",
            tlsClientAuth: "true",
            storageSelector: '{"a":"b"}',
            resources: '{"limits":{"cpu":"1"}}',
            tlsCaGenerations: "[2,1]",
            tolerations: '[{"key":"a","operator":"Exists","effect":"NoExecute","tolerationSeconds":30}]',
            pod: '{"hostUsers":false,"priority":1}',
            etcdFlags: '{"snapshot-count":5000,"enable-pprof":true}',
        };
        assert.deepEqual(configured(settings), {
            replicas: 5,
            nodePort: 30001,
            tlsClientAuth: true,
            storageSelector: { a: "b" },
            resources: { limits: { cpu: "1" } },
            tlsCaGenerations: [2, 1],
            // Kubernetes needs these numbers and booleans unconverted.
            tolerations: [{ key: "a", operator: "Exists", effect: "NoExecute", tolerationSeconds: 30 }],
            pod: { hostUsers: false, priority: 1 },
            etcdFlags: { "snapshot-count": "5000", "enable-pprof": "true" },
        });
    });

    it("converts quantities and labels that look like numbers to strings", () => {
        const args = configured({
            resources: '{"requests":{"cpu":4}}',
            storageSelector: '{"fast":true,"tier":1}',
            tolerations: '[{"key":"dedicated","value":true}]',
            memberServices: '{"type":"ClusterIP","annotations":{"example.org/internal":true}}',
        });
        assert.deepEqual(
            { ...args },
            {
                resources: { requests: { cpu: "4" } },
                storageSelector: { fast: "true", tier: "1" },
                tolerations: [{ key: "dedicated", value: "true" }],
                memberServices: { type: "ClusterIP", annotations: { "example.org/internal": "true" } },
            },
        );
        assert.deepEqual(problemsOf(args), []);
    });

    it("passes on a value that it cannot convert, so that validation reports it", () => {
        const args = configured({ replicas: "three", storageSelector: "{a", nodePort: "x" });
        assert.deepEqual({ ...args }, { replicas: "three", storageSelector: "{a", nodePort: "x" });
        assert.deepEqual(
            problemsOf(args).map(({ key }) => key),
            ["replicas", "storageSelector", "nodePort"],
        );
        assert.deepEqual(configured({ replicas: "0" }), { replicas: 0 });
    });

    it("passes on an unknown key, so that validation reports it", () => {
        const problems = problemsOf(configured({ replica: "5", replicas: "5" }));
        assert.deepEqual(problems, [
            {
                key: "replica",
                value: "(not shown)",
                fix: "There is no such setting: did you mean replicas? If not, remove it.",
            },
        ]);
    });

    it("reports malformed text as a problem of its own key", () => {
        const never = ["$(id)", "a\nb", "a'b", "é", "x".repeat(300), '{"a', "[]", " ", "\u0000"];
        // These may contain any printable character.
        const valid = ["rootPassword", "restartTrigger"];
        for (const key of KEYS) {
            for (const text of never) {
                const problems = problemsOf(configured({ [key]: text })).map((problem) => problem.key);
                const unset = OBJECT_KEYS.includes(key) && text === "[]";
                assert.ok(
                    unset ||
                        valid.includes(key) ||
                        (problems.length > 0 && problems.every((each) => each.split(".")[0] === key)),
                    `${key}: ${JSON.stringify(text)}`,
                );
            }
        }
    });

    it("holds no secret and no salt in the committed stack", () => {
        assert.deepEqual(parse(read("Pulumi.dev.yaml")), { config: { "etcd:replicas": "3" } });
    });
});
