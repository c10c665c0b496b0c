/**
 * The explorer's clock. It slows down when other processes compete for the CPU, so that a busy machine does not cause
 * violations. All waits, limits and timestamps of a sequence use it, and so does the scripts' clock.
 */
import * as fs from "fs";

/** The minimum rate, relative to real time. */
const LEAST = 0.02;
/** Milliseconds between two samples, and the weight of each sample in the moving average. */
const POLL_MS = 250;
const SHARE = 0.1;

/** Moving averages of the nanoseconds per sample that this process ran, and that it waited for a CPU. */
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

/** The kernel's scheduler statistics for this thread. Without them, the wait time is zero. */
function times(): { running: number; waiting: number } {
    const file = "/proc/thread-self/schedstat";
    const [running = 1, waiting = 0] = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split(" ").map(Number) : [];
    return { running, waiting };
}

/** The clock rate. It is 1 as long as the process gets a CPU for at least half of the time that it needs one. */
export function rateOf(running: number, waiting: number): number {
    return Math.max(LEAST, Math.min(1, (2 * running) / (running + waiting)));
}

setInterval(look, POLL_MS).unref();

export async function sleep(milliseconds: number): Promise<void> {
    const end = now() + milliseconds;
    do {
        await new Promise((resolve) => setTimeout(resolve, Math.max(1, end - now())));
    } while (now() < end);
}

/** Polls `condition` every `interval` milliseconds for up to `seconds`. A rejected promise counts as false. */
export async function pollUntil(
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
