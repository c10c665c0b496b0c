// tests/e2e/project installs and deploys what `etcd-cluster init` writes.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { parse } from "yaml";

import { CLI_BIN } from "../../../tools/cli/etcd-cluster";
import { CHECKOUT } from "../../../tools/support/paths";

describe("etcd-cluster init", () => {
    let parent: string;
    beforeEach(() => void (parent = fs.mkdtempSync(path.join(os.tmpdir(), "init-"))));
    afterEach(() => fs.rmSync(parent, { recursive: true }));

    const read = (file: string) => fs.readFileSync(path.join(parent, file), "utf8");
    const init = (...args: string[]) =>
        spawnSync(
            process.execPath,
            [`${CLI_BIN}/etcd-cluster`, "init", "--git", "git@example.org:team/etcd.git#v1", ...args],
            {
                cwd: parent,
                encoding: "utf8",
            },
        );

    it("names the project after its directory, and copies no default", () => {
        assert.match(init("my etcd/").stdout, /^ {2}cd 'my etcd\/'$/m);
        const { name, config } = parse(read("my etcd/Pulumi.yaml"));
        assert.deepEqual([name, config], ["my-etcd", undefined]);
        const { dependencies } = JSON.parse(read("my etcd/package.json"));
        assert.equal(dependencies["etcd-cluster"], "git+ssh://git@example.org/team/etcd.git#v1");
    });

    it("writes the config of a production stack, whose keys fit a project of any name", () => {
        init("shop");
        const keys = Object.keys(parse(read("shop/Pulumi.production.yaml")).config);
        assert.ok(keys.includes("backup") && keys.includes("clients"));
        assert.deepEqual(
            keys.filter((key) => key.includes(":")),
            [],
        );
    });

    it("finishes an interrupted run, and writes nothing beside a file of the user's", () => {
        init(".");
        fs.rmSync(path.join(parent, "package.json"));
        assert.equal(init(".").status, 0);
        fs.rmSync(path.join(parent, "package.json"));
        fs.writeFileSync(path.join(parent, "index.ts"), "mine");
        assert.equal(init(".").status, 3);
        assert.equal(read("index.ts"), "mine");
        assert.ok(!fs.existsSync(path.join(parent, "package.json")));
    });

    it("names only the files that it has written", () => {
        init(".");
        fs.rmSync(path.join(parent, "package.json"));
        assert.match(init(".").stdout, /^Wrote package\.json of the project \S+\. Commit/);
        assert.match(init(".").stdout, /^The project \S+ is complete, so nothing was written\./);
    });

    it("refuses a package name in place of a URL, and a project name that a provider has", () => {
        assert.equal(init("a", "--git", "etcd-cluster").status, 2);
        assert.match(init("kubernetes").stderr, /--name etcd/);
        assert.deepEqual(fs.readdirSync(parent), []);
    });

    const projects: Record<string, () => unknown> = {
        "a new project": () => init("."),
        "the checkout": () => fs.copyFileSync(path.join(CHECKOUT, ".gitignore"), path.join(parent, ".gitignore")),
    };
    for (const [project, create] of Object.entries(projects)) {
        it(`keeps the files that the commands and the manual write out of git in ${project}, but not the tarball`, () => {
            create();
            execFileSync("git", ["init", "--quiet"], { cwd: parent });
            const ignored = [
                "prod.db",
                "prod.db.part",
                "any-name.part",
                "snapshot.db.gz",
                "snapshot.db.gz.enc",
                "a-20270101T000000Z.db",
                "a-migrate-from.db",
                "backup.key",
                "a-replaced-1.jsonl",
                "a-unfinished-1.jsonl",
                "a-unfinished-1.jsonl.part",
                "a-report.json",
            ];
            const args = ["check-ignore", ...ignored, "etcd-cluster-1.0.0.tgz", "Pulumi.db.yaml"];
            assert.deepEqual(execFileSync("git", args, { cwd: parent, encoding: "utf8" }).trim().split("\n"), ignored);
        });
    }
});
