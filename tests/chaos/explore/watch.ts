/** Polls all disks from outside the cluster and records their changes in the history. */
import * as fs from "fs";
import * as path from "path";

import type { FakePod } from "../../support/shell/pod";
import type { DiskSeen, History } from "./history";
import { now } from "./pace";

const INTERVAL = 250;

interface Look extends DiskSeen {
    /** The inode of the data directory. */
    inode: number;
    /** How often the explorer itself has changed the disk. */
    touched: number;
}

export class Watch {
    private readonly last = new Map<number, Look>();
    private readonly touches = new Map<number, number>();
    private readonly timer = setInterval(() => this.look(), INTERVAL);

    constructor(
        private readonly history: History,
        private readonly pods: () => FakePod[],
    ) {}

    /** Attributes the next change on this disk to the explorer, not to the scripts. */
    touched(ordinal: number): void {
        this.touches.set(ordinal, (this.touches.get(ordinal) ?? 0) + 1);
    }

    stop(): void {
        clearInterval(this.timer);
        this.look();
    }

    private look(): void {
        this.pods().forEach((pod, ordinal) => {
            const seen = this.lookAt(pod, ordinal);
            const before = this.last.get(ordinal);
            this.last.set(ordinal, seen);
            const { inode, touched, ...disk } = seen;
            if (
                !before ||
                before.member !== seen.member ||
                before.wal !== seen.wal ||
                before.generation !== seen.generation
            ) {
                this.history.disks.push(disk);
            }
            if (before?.wal && before.inode !== inode && before.touched === touched) {
                this.history.quarantines.push({ at: seen.at, pod: ordinal, member: before.member });
            }
        });
    }

    private lookAt(pod: FakePod, ordinal: number): Look {
        const data = pod.path("data/default.etcd");
        const wal = path.join(data, "member/wal");
        const touched = this.touches.get(ordinal) ?? 0;
        const about = { at: now(), pod: ordinal, touched };
        try {
            const logs = fs.existsSync(wal) ? fs.readdirSync(wal) : [];
            return {
                ...about,
                wal: logs.some((name) => name.endsWith(".wal")),
                inode: fs.existsSync(data) ? fs.statSync(data).ino : 0,
                member: pod.file("data/member-id"),
                // `unnoted` is written first, and a pod may die between the two writes.
                generation: pod.file("data/unnoted") || pod.file("data/life"),
            };
        } catch {
            // The disk is changing. The next poll sees the result.
            const before = this.last.get(ordinal);
            return { ...(before ?? { inode: 0, member: "", wal: false, generation: "" }), ...about };
        }
    }
}
