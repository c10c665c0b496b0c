// The entry points through which a restore's data reaches the restore pod and the member.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { step } from "../support/shell/backup-step";
import { Shell } from "../support/shell/functions";

describe("member/receive.sh", () => {
    const PLACED = "data/backup-nonce.db/member/snap/db";

    it("deletes nothing for a step that it does not know", () => {
        const shell = new Shell(["member/receive"]).has(PLACED);
        assert.deepEqual([shell.run("main unknown").status, shell.file(PLACED)], [2, "yes"]);
    });

    it("never shows the member the half of a copy that a second pod has begun", () => {
        const shell = new Shell(["member/receive"]).has("state/member/snap/db", "the backup");
        shell.run(`tar -c -C "$STATE_DIR" member | main unpack 1 first
            tar -c -C "$STATE_DIR" member | head -c 1540 | main unpack 1 second || true
            main accept backup-nonce.db first`);
        assert.deepEqual([shell.file(PLACED), shell.file("data/incoming-second/member/snap/db")], [undefined, "the"]);
    });

    it("leaves the copy that an overlapping pod has delivered as it is", () => {
        const shell = new Shell(["member/receive"]).has(PLACED).has("data/incoming-second/member/snap/db");
        assert.equal(shell.run("main accept backup-nonce.db second").status, 1);
        assert.equal(shell.file("data/backup-nonce.db/incoming-second/member/snap/db"), undefined);
    });

    it("deletes an earlier restore's directory, expendable data if space is short, and nothing else", () => {
        const files = ["backup-earlier.db/db", "set-aside/expendable", "set-aside-2/db", "backup-20270101.db"];
        const left = (needed: number) => {
            const shell = new Shell(["member/receive"]).has("state/member/snap/db");
            files.forEach((name) => shell.has(`data/${name}`));
            shell.run(
                `df() { printf 'head\\nx 1 1 10\\n'; }\ntar -c -C "$STATE_DIR" member | main unpack ${needed} uid`,
            );
            return files.filter((name) => shell.file(`data/${name}`) !== undefined);
        };
        assert.deepEqual([left(10), left(11)], [files.slice(1), files.slice(2)]);
    });
});

describe("member/for-cli/safety-copy.sh", () => {
    const volume = () =>
        new Shell(["member/for-cli/safety-copy"])
            .has("data/before-rollback-a/member/snap/db", "first")
            .has("data/before-rollback-b/member/snap/db", "second");

    it("sends the database and its hash, as a snapshot has them", () => {
        const shell = volume();
        assert.equal(shell.run('main send a >"$DATA_ROOT/sent"').status, 0);
        const expected = Buffer.concat([Buffer.from("first\n"), createHash("sha256").update("first\n").digest()]);
        assert.deepEqual(fs.readFileSync(path.join(shell.folder, "data/sent")), expected);
    });

    it("fails for a copy that does not exist", () => assert.notEqual(volume().run("main send c").status, 0));

    it("deletes only the named copy", () =>
        assert.deepEqual(volume().run('main delete a; ls "$DATA_ROOT"').out, ["before-rollback-b"]));
});

describe("backup/for-cli.sh", () => {
    it("answers only the command of its own request, and records that it asked", () => {
        const shell = step("backup/for-cli").with({ RECOVERY: "own" }).has("work/status.json", "{}");
        assert.deepEqual([shell.run("main other status").status, shell.file("work/attended")], [1, undefined]);
        assert.deepEqual([shell.run("main own status").out, shell.file("work/attended")], [["{}"], ""]);
    });
});
