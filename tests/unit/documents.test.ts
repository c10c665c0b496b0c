// Pages, messages and alerts link to the manual's headings, and users copy its commands. These tests keep both working.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { prometheusRule } from "../../components/etcd-cluster/resources/monitoring/prometheus";
import { resolve } from "../../components/etcd-cluster/settings/options/resolve";
import { CHECKOUT } from "../../tools/support/paths";
import { sourceFiles } from "../../tools/test-runner/source-files";

const DOCUMENTS = sourceFiles(CHECKOUT, ".").filter((file) => file.endsWith(".md"));

/** The pages whose commands users run against their own cluster. */
const RUNBOOKS = [
    "operations",
    "troubleshooting",
    "disaster-recovery",
    "backups",
    "tls-and-secrets",
    "clients",
    "monitoring",
    "migration",
    "production",
    "project",
    "config-procedures",
    "tutorial",
].map((page) => `docs/${page}.md`);

/** How a kubectl command in a runbook may begin, so that it cannot hit the wrong namespace. */
const KUBECTL_FORMS = [
    /^-n "?\$?NAMESPACE"? /,
    /^-n "?\$OLD"? /, // the namespace that a migration starts from
    /^-n default get .*\bkubernetes$/, // the API server's Service
    /^get \S+ --all-namespaces\b/,
    /^(drain|uncordon) /, // nodes have no namespace
    /^config use-context /,
];

const read = (file: string) => fs.readFileSync(path.join(CHECKOUT, file), "utf8");
const exists = (file: string) => fs.existsSync(path.join(CHECKOUT, file));

/** The first group of every match. */
const captures = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, group]) => group!);

const prose = (file: string) => read(file).replace(/^ *```.*?^ *```$/gms, "");
const shellBlocks = (file: string) => captures(read(file), /^ *```sh\n(.*?)^ *```$/gms);
const headings = (file: string) => captures(prose(file), /^#+ (.*)$/gm);

/** The anchor that GitHub gives a heading. */
const anchorOf = (heading: string) =>
    heading
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, "")
        .replaceAll(" ", "-");

const anchors = (file: string) => headings(file).map(anchorOf);

/** Whether `FILE` or `FILE#ANCHOR`, relative to the repository root, exists. */
function resolves(target: string): boolean {
    const [file = "", anchor] = target.split("#");
    return exists(file) && (anchor === undefined || !file.endsWith(".md") || anchors(file).includes(anchor));
}

describe("the Markdown files", () => {
    it("link only to files and anchors that exist", () => {
        assert.ok(DOCUMENTS.includes("README.md") && DOCUMENTS.includes("tests/README.md"));
        const broken = DOCUMENTS.flatMap((file) =>
            captures(prose(file), /\]\((?!https?:|mailto:)([^)\s]+)\)/g)
                .filter((link) => !resolves(link.startsWith("#") ? file + link : path.join(path.dirname(file), link)))
                .map((link) => `${file}: ${link}`),
        );
        assert.deepEqual(broken, []);
    });

    it("have only shell comments that are harmless in zsh, which runs pasted comments as commands", () => {
        const comments = DOCUMENTS.flatMap(shellBlocks).flatMap((block) => captures(block, /(?:^|\s)#\s(.*)$/gm));
        assert.ok(comments.length > 10);
        for (const comment of comments) {
            assert.doesNotMatch(comment, /[`'"$;&|<>()*?]/);
        }
    });
});

describe("references to the manual in the code", () => {
    const sources = ["backup-restore", "cli", "components", "etcd-client", "stacks", "tools"]
        .flatMap((directory) => sourceFiles(CHECKOUT, directory))
        .filter((file) => /\.(ts|sh|yaml)$/.test(file));
    const find = (pattern: RegExp) =>
        sources.flatMap((source) => [...read(source).matchAll(pattern)].map((match) => ({ source, match })));

    it("name an existing heading in the form docs/PAGE.md, 'Heading'", () => {
        const references = find(/\b((?:docs\/)?[\w-]+\.md), '([^']+)'/g);
        assert.ok(references.length > 15);
        const broken = references
            .filter(({ match: [, file, heading] }) => !exists(file!) || !headings(file!).includes(heading!))
            .map(({ source, match }) => `${source}: ${match[0]}`);
        assert.deepEqual(broken, []);
    });

    it("name an existing page and anchor in the form docs/PAGE.md#anchor", () => {
        const references = find(/\b(?:docs\/[\w-]+|SECURITY)\.md(?:#[\w-]+)?/g);
        assert.ok(references.length > 15);
        const broken = references
            .filter(({ match }) => !resolves(match[0]))
            .map(({ source, match }) => `${source}: ${match[0]}`);
        assert.deepEqual(broken, []);
    });
});

describe("the alerts' runbook URLs", () => {
    it("resolve, and match the links in the table of alerts", () => {
        const args = {
            monitoring: { enabled: true },
            defragmentation: "@daily",
            backup: { schedule: "@daily", volume: "backups" },
        };
        const { groups } = prometheusRule(resolve(args), { "the CA": "2030-01-01T00:00:00Z" }).spec as unknown as {
            groups: { rules: { alert: string; annotations: { runbook_url: string } }[] }[];
        };
        const rows = read("docs/monitoring.md").split("\n");
        for (const { alert, annotations } of groups[0]!.rules) {
            const url = annotations.runbook_url;
            assert.ok(url.includes("#") && resolves(url), `${alert}: ${url} is not a section of the manual`);
            const link = url.replace(/^docs\/(monitoring\.md)?/, "");
            const row = rows.find((line) => new RegExp(`^\\|[^|]*\`${alert}\``).test(line));
            assert.ok(row?.includes(`](${link})`), `the row of ${alert} in docs/monitoring.md must link to ${link}`);
        }
    });
});

describe("the runbook commands", () => {
    it("put no key or password in the arguments of a program", () => {
        const secretArgument =
            /--from-literal[= ]\S*(secret|password|token|key)|--(new-user-)?password[= ]|(--user|user add|curl.* -u)[= ]\S+:|config set --secret \w+ +[^\s#&|]/i;
        const lines = DOCUMENTS.flatMap((file) => shellBlocks(file).join("").split("\n"));
        assert.deepEqual(
            lines.filter((line) => secretArgument.test(line)),
            [],
        );
    });

    for (const file of RUNBOOKS) {
        it(`of ${file} parse as POSIX shell`, () => {
            const blocks = shellBlocks(file);
            assert.ok(blocks.length > 0);
            for (const block of blocks) {
                const { status, stderr } = spawnSync("/bin/sh", ["-n"], { input: block, encoding: "utf8" });
                assert.equal(status, 0, `${block}\n${stderr}`);
            }
        });

        it(`of ${file} name the namespace, and do not hard-code the cluster's name`, () => {
            for (const line of shellBlocks(file).join("").split("\n")) {
                assert.doesNotMatch(line, /(?<!^NAMESPACE=default NAME=)infra-etcd-cluster/);
                for (const [, args] of line.matchAll(/\bkubectl (?=(.*))/g)) {
                    assert.ok(
                        KUBECTL_FORMS.some((form) => form.test(args!)),
                        line,
                    );
                }
            }
        });
    }
});
