// Earlier versions of the program, from the Git history.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { must } from "../../../tools/support/run";
import type { EtcdStack } from "./stack";

/** The commit of each stored format. */
export const FORMATS = {
    1: "5cd124b",
    2: "842e0cb",
    3: "c280124",
    4: "f8ebbc7",
    5: "0a6a1b3",
    6: "bb0d8c0",
    7: "e3d3caff",
    8: "f54bf1f9",
};

/** The directory with the program of that commit. It uses this checkout's packages, which have the same versions. */
export async function programOf(commit: string, parent = process.env.TEST_WORK!): Promise<string> {
    const directory = path.join(parent, commit);
    if (!fs.existsSync(directory)) {
        await must(["git", "archive", "--output", `${directory}.tar`, commit], { cwd: CHECKOUT });
        fs.mkdirSync(directory);
        await must(["tar", "-xf", `${directory}.tar`, "-C", directory]);
        fs.symlinkSync(path.join(CHECKOUT, "node_modules"), path.join(directory, "node_modules"));
    }
    return directory;
}

/** Formats 1 to 5 have a vulnerable etcd by default. Sets the version that the refusal prints. */
export async function followVersionRefusal(stack: EtcdStack): Promise<void> {
    const { ok, text } = await stack.preview();
    const [, version] = /keeps etcd 3\.6\.16.* "pulumi config set version (\S+)"/.exec(text) ?? [];
    assert.ok(!ok && version, text);
    await stack.configure({ version });
}
