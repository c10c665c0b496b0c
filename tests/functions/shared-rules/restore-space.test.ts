// The command refuses a restore that does not fit before anything changes, and the member checks again. One table tests both.
import assert from "node:assert/strict";

import { refuseUnlessFitting } from "../../../cli/features/restore/space";
import { parseReport } from "../../../components/etcd-cluster/for-cli";
import { Shell } from "../../support/shell/functions";
import { member, view } from "../../support/unit/cli-view";

const SIZE_MIB = 100;

/** The source, the directories on the volume with their MiB, and the free MiB that a restore of SIZE_MIB needs. */
const CASES: [source: "backup" | "file", directories: Record<string, number>, needed: number][] = [
    ["backup", {}, 244],
    ["backup", { "default.etcd": 500 }, 116],
    ["backup", { "default.etcd": 500, "set-aside": 30 }, 86],
    ["backup", { "incoming-uid": 20, "backup-nonce.db": 40 }, 184],
    ["file", {}, 344],
    ["file", { "default.etcd": 500 }, 344],
    ["file", { "default.etcd": 500, "set-aside": 30 }, 314],
    ["file", { "incoming-uid": 20, "backup-nonce.db": 40 }, 344],
];

/** Runs `code` on a volume whose directories record their own size. */
function onVolume(script: string, directories: Record<string, number>, freeMib: number, code: string): string[] {
    const shell = new Shell([script]);
    for (const [name, mib] of Object.entries(directories)) {
        shell.has(`data/${name}/kb`, String(mib * 1024)).has(`data/${name}/member/wal/0.wal`);
    }
    return shell.run(`
        df() { printf 'header\\ndevice 0 0 ${freeMib * 1024}\\n'; }
        du() { shift; for each; do if [ -d "$each" ]; then printf '%s\\t%s\\n' "$(cat "$each/kb")" "$each"; fi; done; }
        ${code}`).out;
}

describe(`a restore of ${SIZE_MIB} MiB`, () => {
    for (const [source, directories, needed] of CASES) {
        const fitsForMember = (free: number): boolean => {
            if (source === "backup") {
                const code = "snapshot_minor_version() { :; }; main describe";
                return Number(onVolume("member/receive", directories, free, code)[0]) >= SIZE_MIB * 1024;
            }
            // The member checks after the upload.
            const code = `stat() { echo ${SIZE_MIB * 2 ** 20}; }; snapshot_file_space_left snapshot.db`;
            return Number(onVolume("member/start", directories, free - SIZE_MIB, code)[0]) >= 0;
        };
        const fitsForCommand = (free: number): boolean => {
            const record = onVolume("member/for-cli/report", directories, free, "timeout() { false; }; main");
            const target = member(0, parseReport(record.join("\n")));
            try {
                refuseUnlessFitting(view([target]), target, SIZE_MIB * 2 ** 20, source === "file");
                return true;
            } catch (error) {
                assert.match((error as Error).message, /lacks .* for this restore/);
                return false;
            }
        };
        it(`from a ${source} needs ${needed} MiB beside ${Object.keys(directories).join(" and ") || "nothing"}`, () => {
            const free = [needed - 1, needed];
            assert.deepEqual(
                { member: free.map(fitsForMember), command: free.map(fitsForCommand) },
                { member: [false, true], command: [false, true] },
            );
        });
    }
});
