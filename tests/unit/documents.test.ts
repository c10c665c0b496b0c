// Documents and scripts name each other's sections, and people copy commands from them: both must be there as named.
import assert from "assert";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { parse } from "yaml";

import { prometheusRule } from "../../components/etcd-cluster/monitoring/prometheus";
import { resolve } from "../../components/etcd-cluster/config/options";
import { isCronSchedule } from "../../components/etcd-cluster/config/validation/cron";

const CHECKOUT = path.join(__dirname, "../..");
const OPERATIONS = "docs/operations.md";

const read = (file: string) => fs.readFileSync(path.join(CHECKOUT, file), "utf8");
const filesIn = (folder: string, ending: string) =>
    fs
        .readdirSync(path.join(CHECKOUT, folder), { recursive: true, encoding: "utf8" })
        .filter((file) => file.endsWith(ending))
        .map((file) => path.join(folder, file));

const withoutCode = (text: string) => text.replace(/^ *```.*?^ *```$/gms, "");
const headings = (text: string) => [...withoutCode(text).matchAll(/^#+ (.*)$/gm)].map(([, title]) => title!);
/** As GitHub makes them. */
const anchorOf = (title: string) =>
    title
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, "")
        .replaceAll(" ", "-");

const DOCUMENTS = [...fs.readdirSync(CHECKOUT).filter((file) => file.endsWith(".md")), ...filesIn("docs", ".md")];

describe("documents", () => {
    it("have the files and sections that they link to", () => {
        for (const file of DOCUMENTS) {
            const targets = [
                ...withoutCode(read(file)).matchAll(/\]\((?!https?:|mailto:)([^)#\s]*)(?:#([^)\s]+))?\)/g),
            ];
            for (const [link, name, anchor] of targets) {
                const target = name ? path.join(path.dirname(file), name) : file;
                assert.ok(fs.existsSync(path.join(CHECKOUT, target)), `${file}: ${link}`);
                if (anchor && target.endsWith(".md")) {
                    assert.ok(headings(read(target)).map(anchorOf).includes(anchor), `${file}: ${link}`);
                }
            }
        }
    });

    it("have no comment that does something in a shell that runs comments, as zsh does", () => {
        // Whoever works on the program has its tests' Linux.
        const forUsers = DOCUMENTS.filter((file) => file !== "CONTRIBUTING.md");
        const blocks = forUsers.flatMap((file) => [...read(file).matchAll(/^( *)```sh\n(.*?)^ *```$/gms)]);
        const comments = blocks.flatMap(([, , block]) => [...block!.matchAll(/(?:^|\s)#\s(.*)$/gm)]);
        assert.ok(comments.length > 40);
        for (const [, comment] of comments) {
            assert.doesNotMatch(comment!, /[`'"$;&|<>()*?]/);
        }
    });

    it("have a workflow that runs `pulumi up` by a schedule, for certificates that nothing else renews", () => {
        const { on, jobs } = parse(read("docs/renewal-workflow.yml")) as {
            on: { schedule: { cron: string }[] };
            jobs: { up: { steps: { run?: string }[] } };
        };
        assert.ok(on.schedule.every(({ cron }) => isCronSchedule(cron)));
        assert.match(jobs.up.steps.at(-1)!.run!, /^pulumi up --yes /);
        assert.ok(fs.existsSync(path.join(CHECKOUT, ".node-version")));
    });

    it("have the sections that scripts and refusals send people to", () => {
        const sources = [...filesIn("components", ".sh"), ...filesIn("components", ".ts")];
        const named = sources.flatMap((file) => [...read(file).matchAll(/\b((?:docs\/)?[\w-]+\.md), '([^']+)'/g)]);
        assert.ok(named.length > 15);
        for (const [, file, title] of named) {
            assert.ok(headings(read(file!)).includes(title!), `${file} has no section '${title}'`);
        }
    });
});

describe("what alerts link to", () => {
    const options = {
        monitoring: { enabled: true },
        defragmentation: "@daily",
        backup: { schedule: "@daily", volume: "backups" },
    };
    const { groups } = prometheusRule(resolve(options), "2030-01-01T00:00:00Z").spec as unknown as {
        groups: { rules: { alert: string; annotations: { runbook_url: string } }[] }[];
    };

    it("is there, and is what the list of alerts names", () => {
        const row = (alert: string) =>
            read("docs/monitoring.md")
                .split("\n")
                .find((line) => new RegExp(`^\\|[^|]*\`${alert}\``).test(line));
        for (const { alert, annotations } of groups[0]!.rules) {
            const [file, anchor] = annotations.runbook_url.split("#");
            assert.ok(headings(read(file!)).map(anchorOf).includes(anchor!), annotations.runbook_url);
            const link = file === "docs/monitoring.md" ? "" : path.basename(file!);
            assert.ok(row(alert)?.includes(`](${link}#${anchor})`), `docs/monitoring.md, ${alert}`);
        }
    });
});

describe("the commands of docs/operations.md", () => {
    const blocks = [...read(OPERATIONS).matchAll(/^( *)```sh\n(.*?)^ *```$/gms)].map(([, , block]) => block!);

    it("are commands of a shell", () => {
        assert.ok(blocks.length > 30);
        for (const block of blocks) {
            const { status, stderr } = spawnSync("/bin/sh", ["-n"], { input: block, encoding: "utf8" });
            assert.equal(status, 0, `${block}\n${stderr}`);
        }
    });

    it("say in which namespace, but for those about nodes, and name no cluster", () => {
        const lines = blocks.join("").split("\n");
        for (const line of lines) {
            assert.doesNotMatch(line, /(?<!^NAMESPACE=default NAME=)infra-etcd-cluster/);
            for (const [command] of line.matchAll(/(?<!command )\bkubectl .{0,20}/g)) {
                assert.match(command, /^kubectl (-n "?\$NAMESPACE"? |drain |uncordon )/, line);
            }
        }
    });

    it("are found from its contents, each section once", () => {
        const [contents] = read(OPERATIONS).split("\n## ");
        const titles = [...read(OPERATIONS).matchAll(/^## (.*)$/gm)].map(([, title]) => title!).slice(1);
        const listed = [...contents!.matchAll(/\]\(#([^)]+)\)/g)].map(([, anchor]) => anchor!);
        assert.deepEqual(listed.sort(), titles.map(anchorOf).sort());
    });
});
