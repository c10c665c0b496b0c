/** Reports the progress of long steps on standard error. Standard output is reserved for results. */

/** How often a running step reports its progress. */
const INTERVAL_MS = 10_000;

/** "75 s", or "3 min 05 s". */
export function duration(ms: number): string {
    const seconds = Math.round(ms / 1000);
    const rest = String(seconds % 60).padStart(2, "0");
    return seconds < 100 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${rest} s`;
}

/** Prints one line for the user on standard error. */
export function say(line: string): void {
    process.stderr.write(`${line}\n`);
}

/** Sets the detail that a step's next progress line shows. */
export type Report = (detail: string) => void;

/** Runs one step. Prints its label at the start, its progress every ten seconds, and its duration if it was slow. */
export async function step<T>(label: string, work: (report: Report) => Promise<T>): Promise<T> {
    const start = Date.now();
    let detail = "";
    say(`- ${label}`);
    const timer = setInterval(() => say(`  ... ${label}: ${detail ? `${detail}, ` : ""}${since(start)}`), INTERVAL_MS);
    try {
        const result = await work((text) => (detail = text));
        if (Date.now() - start > INTERVAL_MS) {
            say(`  ${label}: done in ${since(start)}`);
        }
        return result;
    } finally {
        clearInterval(timer);
    }
}

const since = (start: number) => duration(Date.now() - start);
