/**
 * The explorer's time. It passes as quickly as the machine can work: where others want the processors too, everything takes longer, and what
 * is late by that is no violation. All waits, limits and notes of a sequence are in it, and so is the clock of its scripts.
 */
import * as fs from "fs";

/** How much of a second passes at least. */
const LEAST = 0.02;
/** Milliseconds between two looks; what one of them counts beside those before. */
const LOOK = 250;
const SHARE = 0.1;

/** Nanoseconds, smoothed: how long this process ran between two looks, and how long it waited for a processor. */
const spent = { running: 1, waiting: 0 };
let before = times();
let rate = 1;
let passed = 0;
let looked = performance.now();

/** Milliseconds since the explorer began. */
export function now(): number {
    return passed + (performance.now() - looked) * rate;
}

function look(): void {
    passed = now();
    looked = performance.now();
    const after = times();
    spent.running += (after.running - before.running - spent.running) * SHARE;
    spent.waiting += (after.waiting - before.waiting - spent.waiting) * SHARE;
    before = after;
    rate = rateOf(spent.running, spent.waiting);
}

/** Of the thread that asks, as the kernel counts them; a system that does not count has none that waits. */
function times(): { running: number; waiting: number } {
    const file = "/proc/thread-self/schedstat";
    const [running = 1, waiting = 0] = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split(" ").map(Number) : [];
    return { running, waiting };
}

/** How much of a second passes in one: all of it while whoever wants a processor has one at least half of that time. */
export function rateOf(running: number, waiting: number): number {
    return Math.max(LEAST, Math.min(1, (2 * running) / (running + waiting)));
}

setInterval(look, LOOK).unref();

export async function sleep(milliseconds: number): Promise<void> {
    const end = now() + milliseconds;
    do {
        await new Promise((resolve) => setTimeout(resolve, Math.max(1, end - now())));
    } while (now() < end);
}

/** Whether it comes true within that many seconds; looks every so many milliseconds. What throws is not true yet. */
export async function comesTrue(
    condition: () => boolean | Promise<boolean>,
    seconds: number,
    interval: number,
): Promise<boolean> {
    const end = now() + seconds * 1000;
    while (now() < end) {
        if (await Promise.resolve(condition()).catch(() => false)) {
            return true;
        }
        await sleep(interval);
    }
    return false;
}
