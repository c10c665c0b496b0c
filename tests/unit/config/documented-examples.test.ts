// Every example of a setting in the manual, the example programs and the settings' own texts passes validation. The examples
// tier runs the Python and Go programs.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import * as pulumi from "@pulumi/pulumi";

import { normalized } from "../../../components/etcd-cluster/settings/validation/normalize";
import { EACH_SETTING, KEYS } from "../../../components/etcd-cluster/settings/topics";
import type { Key } from "../../../components/etcd-cluster/settings/values/setting";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { clusterArgs } from "../../../stacks/config";
import { CHECKOUT } from "../../../tools/support/paths";
import { sourceFiles } from "../../../tools/test-runner/source-files";
import { BACKUP_NAME } from "../../support/unit/configurations";
import {
    inMarkdown,
    inStackFile,
    inTypeScript,
    inYamlProgram,
    type Example,
} from "../../support/unit/documented-settings";

/** What a reader puts in place of the manual's placeholders. */
const PLACEHOLDERS: Record<string, string> = {
    "confirmRollback SOURCE@CLUSTER-ID": `confirmRollback ${BACKUP_NAME}@1`,
    "sha256:DIGEST": `sha256:${"a".repeat(64)}`,
    " CONTAINER": " backups",
    " ACCOUNT": " acme",
    " CLAIM": " backups",
    "namespace NAMESPACE": "namespace apps",
    "confirmEmptyCluster UID": "confirmEmptyCluster 0b2c6f1e-8d3a-4c57-9e41-7a5d2f90c3b8",
    " SIZE": " 2Gi",
    $OLD: "old",
    "[$i]": "[0]",
    "-$i.": "-0.",
};

const read = (file: string): string =>
    Object.entries(PLACEHOLDERS).reduce(
        (text, [placeholder, value]) => text.replaceAll(placeholder, value),
        fs.readFileSync(path.join(CHECKOUT, file), "utf8"),
    );

const BACKUP = { schedule: "@daily", volume: "backups" };

/** Adds the settings that the text around an example presumes. */
function inContext(example: Example): Example {
    const { backup, tls, confirmRollback, recoverSnapshot, clients, enableV2, apiServerCidrs, loadBalancerClass } =
        example;
    const store = { schedule: "@daily", s3: { bucket: "abc", region: "a" } };
    const users = Object.entries((clients ?? {}) as Record<string, Example>);
    return {
        ...(confirmRollback !== undefined && { recoverFrom: 0, recoverSnapshot: "backup:latest", backup: BACKUP }),
        ...(String(recoverSnapshot).startsWith("backup:") && { backup: BACKUP }),
        ...(tls === "secret" && { tlsSecret: "certificates" }),
        ...(enableV2 !== undefined && { version: "3.5.37" }),
        ...(apiServerCidrs !== undefined && { egress: "restricted" }),
        ...(loadBalancerClass !== undefined && {
            clientServiceType: "LoadBalancer",
            loadBalancerSourceRanges: ["10.0.0.0/8"],
        }),
        ...(example.quotaBackendBytes !== undefined && { storageSize: "5Gi" }),
        ...example,
        ...(backup !== undefined && !Object.hasOwn(backup!, "schedule") && { backup: { ...store, ...backup } }),
        ...(users.length === 1 &&
            users[0]![1].generations !== undefined && {
                clients: { [users[0]![0]]: { admin: true, ...users[0]![1] } },
            }),
    };
}

/** Passes the example through the stack's configuration, as the engine would. */
function fromConfig(example: Example): Example {
    const entries = Object.entries(example).map(([key, value]) => [
        `etcd:${key}`,
        typeof value === "string" ? value : JSON.stringify(value),
    ]);
    pulumi.runtime.setAllConfig(Object.fromEntries(entries) as Record<string, string>);
    return { ...clusterArgs(new pulumi.Config("etcd")) };
}

const files = (pattern: RegExp): string[] =>
    [
        ...fs.readdirSync(CHECKOUT),
        ...["docs", "examples", "components"].flatMap((directory) => sourceFiles(CHECKOUT, directory)),
    ].filter((file) => pattern.test(file));

function assertValid(examples: [file: string, args: Example][], atLeast: number): void {
    const problems = examples.flatMap(([file, args]) =>
        problemsOf(normalized(args)).map((problem) => `${file}: ${JSON.stringify(problem)}`),
    );
    assert.deepEqual(problems, []);
    assert.ok(examples.length >= atLeast, `only ${examples.length} examples were found`);
}

const eachOf = (pattern: RegExp, find: (text: string) => Example[]): [string, Example][] =>
    files(pattern).flatMap((file) => find(read(file)).map((args): [string, Example] => [file, args]));

describe("the documented settings", () => {
    after(() => pulumi.runtime.setAllConfig({}));

    it("are valid in the manual's commands, YAML blocks and text", () => {
        assertValid(
            eachOf(/\.md$/, (text) => inMarkdown(text).config.map(inContext).map(fromConfig)),
            40,
        );
    });

    it("are valid in the stack files, with and without the lines that are commented out", () => {
        const both = (text: string): string[] => [text, text.replace(/^ {2}# (?=etcd:| {2})/gm, "  ")];
        assertValid(
            eachOf(/^Pulumi\.(dev|production)\.yaml$/, (text) => both(text).map(inStackFile).map(fromConfig)),
            4,
        );
    });

    it("are valid in the programs", () => {
        const programs = [
            ...eachOf(/\.md$/, (text) => inMarkdown(text).programs),
            ...eachOf(/^examples\/.*\.ts$/, inTypeScript),
            ...eachOf(/^examples\/.*\/Pulumi\.yaml$/, inYamlProgram),
        ];
        assertValid(programs, 5);
    });

    it("are valid in the settings' descriptions and error messages", () => {
        // Code spans that are not values of the setting that they describe.
        const other =
            /: |[A-Z]{4}|^(pulumi |--|<|\/bin\/)|^(etcd|etcdctl|revision|externalEndpoint|NodePort|LoadBalancer|ClusterIP)$/;
        const examples = EACH_SETTING.filter(([, { kind }]) => kind !== "object").flatMap(
            ([key, { description, allowed }]) => {
                const spans = [...description.matchAll(/`([^`]+)`/g)].map(([, span]) => span!);
                const suchAs = [...allowed.matchAll(/such as (?!a date)(?:'([^']+)'|(\d+(?: \*){4}|[^ ,;]+))/g)].map(
                    ([, quoted, bare]) => (quoted ?? bare)!,
                );
                return [...spans.filter((span) => !KEYS.includes(span as Key) && !other.test(span)), ...suchAs].map(
                    (value) => [key, value] as const,
                );
            },
        );
        const checks = new Map(EACH_SETTING.map(([key, { check }]) => [key, check]));
        assert.deepEqual(
            examples.filter(([key, value]) => !checks.get(key)!(fromConfig({ [key]: value })[key])),
            [],
        );
        assert.ok(examples.length >= 40, `only ${examples.length} examples were found`);
    });
});
