// The scripts are the only files that the component reads, so they alone could make manifests differ by platform.
import assert from "node:assert/strict";
import fs from "fs";
import path from "path";
import { mock } from "node:test";

import { scriptsFor, type Workload } from "../../../components/etcd-cluster/resources/shared/scripts";

const WORKLOADS: Workload[] = ["member", "job"];

/** How a platform differs from Linux. */
interface Platform {
    paths?: typeof path.win32;
    listing?: (files: string[]) => string[];
    content?: (text: string) => string;
}

/** Each workload's scripts on that platform, as entries, because their order is part of the hash and of the pods. */
function scriptsOn({ paths = path, listing = (files) => files, content = (text) => text }: Platform): string[][][] {
    const { readdirSync, readFileSync } = fs;
    const { sep, join, dirname } = path;
    const onLinux = (file: string): string => file.replaceAll("\\", "/");
    const list = (directory: string): string[] => {
        // Node.js itself uses `path` to list subdirectories.
        Object.assign(path, { sep, join, dirname });
        const files = readdirSync(onLinux(directory), { recursive: true, encoding: "utf8" });
        switchPaths();
        return listing(files).map((file) => paths.normalize(file));
    };
    const switchPaths = (): unknown =>
        Object.assign(path, { sep: paths.sep, join: paths.join, dirname: paths.dirname });
    mock.method(fs, "readdirSync", list);
    mock.method(fs, "readFileSync", (file: string) => content(readFileSync(onLinux(file), "utf8")));
    switchPaths();
    try {
        return WORKLOADS.map((workload) => Object.entries(scriptsFor(workload)));
    } finally {
        Object.assign(path, { sep, join, dirname });
        mock.restoreAll();
    }
}

describe("the scripts on other platforms", () => {
    const platforms: Record<string, Platform> = {
        "Windows paths": { paths: path.win32 },
        "CRLF line endings": { content: (text) => text.replaceAll("\n", "\r\n") },
        "another directory order": { listing: (files) => files.reverse() },
        "the ._ files that macOS writes on foreign file systems": {
            listing: (files) => [...files, "lib/._env.sh"],
        },
    };

    for (const [name, platform] of Object.entries(platforms)) {
        it(`are the same with ${name}`, () => {
            const expected = WORKLOADS.map((workload) => Object.entries(scriptsFor(workload)));
            assert.ok(expected.every((scripts) => scripts.some(([file]) => file.includes("/"))));
            assert.deepEqual(scriptsOn(platform), expected);
        });
    }
});
