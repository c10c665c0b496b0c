/** Queues files on the node's disk for upload. They are uploaded in order, so a killed archiver leaves no hole. */
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import { invalidateHour } from "../contents/outline";
import { upload } from "../store/client";
import { MINUTE, SECOND, LastError, workPath } from "../support";

/** The outbox's capacity, which the pod requests. While it is full, revisions stay in etcd until etcd compacts them. */
const MAX_BYTES = Number(process.env.OUTBOX_BYTES ?? 1 << 30);

/** A segment is sealed after five seconds. One stall of this length still leaves time for a retry within ten. */
const MIN_STALL_TIMEOUT = 3 * SECOND;

interface Item {
    file: string;
    target: string;
    size: number;
    /** When the oldest change in the file was made. */
    since: number;
    onStored?: () => void;
    isRetry?: boolean;
}

let count = 0;

export class Outbox {
    readonly lastError = new LastError("upload");
    private items: Item[] = [];
    /** Postponed files are uploaded only while `items` is empty. */
    private readonly postponed: Item[] = [];
    private isDraining = false;
    /** How long an upload may make no progress. It grows for a store that is always slow. */
    private stallTimeout = MIN_STALL_TIMEOUT;

    get isEmpty(): boolean {
        return this.items.length === 0;
    }

    get hasPostponed(): boolean {
        return this.postponed.length > 0;
    }

    get isFull(): boolean {
        return this.bytes >= MAX_BYTES;
    }

    get since(): number | undefined {
        return this.items[0]?.since;
    }

    private get bytes(): number {
        return [...this.items, ...this.postponed].reduce((sum, { size }) => sum + size, 0);
    }

    add(target: string, content: Buffer, since: number, onStored?: () => void): void {
        const file = workPath("archiver", `outbox-${count++}`);
        fs.writeFileSync(file, content);
        this.items.push({ file, target, size: content.length, since, onStored });
        if (!this.isDraining) {
            void this.drain();
        }
    }

    /** Lets files that are added later overtake the queued ones. */
    postpone(): void {
        this.postponed.push(...this.items);
        this.items = [];
    }

    /** Waits until at most `left` files are queued. */
    async waitForUploads(left = 0): Promise<void> {
        while (this.items.length + this.postponed.length > left) {
            await sleep(20);
        }
    }

    async waitForSpace(): Promise<void> {
        while (this.bytes > 0.97 * MAX_BYTES) {
            await sleep(100);
        }
    }

    private async drain(): Promise<void> {
        this.isDraining = true;
        for (let item; (item = this.items[0] ?? this.postponed[0]);) {
            try {
                const began = performance.now();
                await upload(item.file, item.target, { patience: this.stallTimeout, isRetry: item.isRetry });
                this.stallTimeout = Math.max(MIN_STALL_TIMEOUT, Math.round(2 * (performance.now() - began)));
                invalidateHour(item.target);
                this.lastError.clear();
                const queue = this.items[0] === item ? this.items : this.postponed;
                queue.splice(queue.indexOf(item), 1);
                item.onStored?.();
                fs.rmSync(item.file);
            } catch (error) {
                this.lastError.report(error);
                this.stallTimeout = Math.min(MINUTE, 2 * this.stallTimeout);
                await sleep(item.isRetry ? 3 * SECOND : 0);
                item.isRetry = true;
            }
        }
        this.isDraining = false;
    }
}
