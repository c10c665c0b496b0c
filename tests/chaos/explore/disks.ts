/** Each volume is a separate tmpfs, so that it can fill up, become read-only, and be rolled back. */
import { execFile } from "child_process";
import * as fs from "fs";
import * as path from "path";
import { promisify } from "util";

import type { FakePod } from "../../support/shell/pod";

const run = promisify(execFile);

const SIZE = "1200m";

/** The faults of a volume. `readonly` and `unreadable` begin while no container mounts it. */
export type Defect = "full" | "unwritable" | "readonly" | "unreadable";
export const DEFECTS: readonly Defect[] = ["full", "unwritable", "readonly", "unreadable"];

export class Disk {
    readonly defects = new Set<Defect>();

    constructor(private readonly pod: FakePod) {}

    get directory(): string {
        return this.pod.path("data");
    }

    async attach(): Promise<void> {
        fs.mkdirSync(this.directory, { recursive: true });
        await run("mount", ["-t", "tmpfs", "-o", `size=${SIZE},mode=0755`, "volume", this.directory]);
    }

    async detach(): Promise<void> {
        await run("umount", ["--lazy", this.directory]);
    }

    async spoil(defect: Defect): Promise<void> {
        this.defects.add(defect);
        switch (defect) {
            case "full":
                await this.remount(`size=${(await this.usedKilobytes()) + 64}k`);
                return;
            case "unwritable":
                fs.chmodSync(this.directory, 0o555);
                return;
            case "readonly":
                await this.remount("ro");
                // Only the file system stays read-only, not this mount, so a container's mount is writable again after
                // the repair.
                await this.remount("bind,rw");
                return;
            case "unreadable":
                this.mode(0o000);
        }
    }

    async repair(): Promise<void> {
        for (const defect of this.defects) {
            if (defect === "full") {
                await this.remount(`size=${SIZE}`);
            } else if (defect === "readonly") {
                await this.remount("rw");
            }
        }
        fs.chmodSync(this.directory, 0o755);
        this.mode(0o700);
        this.defects.clear();
    }

    wipe(): void {
        this.pod.wipeData();
    }

    /** Saves the current contents for a later rollback. */
    async copy(): Promise<void> {
        await run("rm", ["-rf", this.kept]);
        await run("cp", ["-a", this.directory, this.kept]);
    }

    get hasCopy(): boolean {
        return fs.existsSync(this.kept);
    }

    async rollBackDisk(): Promise<void> {
        this.wipe();
        await run("cp", ["-a", `${this.kept}/.`, this.directory]);
    }

    private get kept(): string {
        return this.pod.path("copy");
    }

    private mode(mode: number): void {
        const wal = path.join(this.directory, "default.etcd/member/wal");
        if (fs.existsSync(wal)) {
            fs.chmodSync(wal, mode);
        }
    }

    private async usedKilobytes(): Promise<number> {
        const { stdout } = await run("df", ["-k", "--output=used", this.directory]);
        return Number(stdout.trim().split("\n").at(-1));
    }

    private async remount(options: string): Promise<void> {
        await run("mount", ["-o", `remount,${options}`, this.directory]);
    }
}
