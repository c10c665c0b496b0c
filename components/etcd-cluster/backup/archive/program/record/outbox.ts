/** Files that wait on the node's disk for their upload. They go out strictly in order, so a killed archiver leaves no hole. */
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import { upload } from "../store/courier";
import { SECOND, Trouble, workPath } from "../support";

/** Beyond this, the revisions wait in etcd until it compacts them. ../../archiver.ts requests the space. */
const MAX_BYTES = 1 << 30;

interface Item {
    file: string;
    target: string;
    size: number;
    /** When the oldest change in it was made. */
    since: number;
    onStored?: () => void;
}

export class Outbox {
    readonly trouble = new Trouble("upload");
    private readonly items: Item[] = [];
    private count = 0;

    get isEmpty(): boolean {
        return this.items.length === 0;
    }

    get isFull(): boolean {
        return this.items.reduce((sum, { size }) => sum + size, 0) >= MAX_BYTES;
    }

    get since(): number | undefined {
        return this.items[0]?.since;
    }

    add(target: string, content: Buffer, since: number, onStored?: () => void): void {
        const file = workPath("archiver", `outbox-${this.count++}`);
        fs.writeFileSync(file, content);
        if (this.items.push({ file, target, size: content.length, since, onStored }) === 1) {
            void this.drain();
        }
    }

    async emptied(): Promise<void> {
        while (!this.isEmpty) {
            await sleep(100);
        }
    }

    private async drain(): Promise<void> {
        while (!this.isEmpty) {
            const { file, target, onStored } = this.items[0]!;
            try {
                await upload(file, target);
                this.trouble.clear();
                this.items.shift();
                onStored?.();
                fs.rmSync(file);
            } catch (error) {
                this.trouble.report(error);
                await sleep(3 * SECOND);
            }
        }
    }
}
