// A write to a full volume must keep the file's previous content. Otherwise the next start would act on an empty file.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { SCRIPTS } from "../../tools/support/scripts";
import { sandboxRoot } from "../../tools/test-runner/sandbox";

const SETTINGS = [
    "POD_NAME",
    "POD_NAMESPACE",
    "SET_NAME",
    "SERVICE_NAME",
    "CLUSTER_DOMAIN",
    "CLUSTER_STATE_NAME",
    "REQUEST_NAME",
];

describe("state files on a full volume", () => {
    let volume: string;

    before(() => {
        volume = fs.mkdtempSync(path.join(sandboxRoot(), "volume-"));
        execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "notes", volume]);
        fs.writeFileSync(path.join(volume, "note"), "before\n");
        spawnSync("dd", ["if=/dev/zero", `of=${volume}/ballast`, "bs=4k"]);
    });

    after(() => {
        execFileSync("umount", [volume]);
    });

    for (const write of ["file_write", "file_write_durable"]) {
        it(`${write} fails and leaves the file unchanged, even where errexit is suspended`, () => {
            const env = Object.fromEntries(["INITIAL_CLUSTER_TOKEN", ...SETTINGS].map((name) => [name, "test-0"]));
            const call = `. ./lib/env.sh; . ./lib/file.sh; if ${write} "$1" after; then exit 0; else exit 3; fi`;
            const { status } = spawnSync("busybox", ["sh", "-c", call, "sh", path.join(volume, "note")], {
                cwd: SCRIPTS,
                env: { PATH: process.env.PATH, SCRIPTS_DIR: SCRIPTS, STATE_DIR: `${volume}-state`, ...env },
            });
            assert.equal(status, 3, "the failure was not reported");
            assert.equal(fs.readFileSync(path.join(volume, "note"), "utf8"), "before\n");
        });
    }
});
