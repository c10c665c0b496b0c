/** Runs the linearizability checker (tests/chaos/faults/judge) on a history. */
import { collect } from "../../../tools/support/run";

export interface Verdict {
    /** "unknown" means that the checker timed out. */
    verdict: "ok" | "illegal" | "unknown";
    operations: number;
    keys: number;
    /** Writes of unknown outcome. */
    maybe: number;
    /** The first key that is not linearizable, or on which the checker timed out. */
    key?: string;
}

export interface JudgeOptions {
    /** Seconds. */
    timeout?: number;
    /** An HTML file in which to visualize an illegal history. */
    picture?: string;
}

/** Checks all files as one history. Throws if the history is unreadable or empty. */
export async function judge(files: string[], { timeout = 60, picture }: JudgeOptions = {}): Promise<Verdict> {
    const options = ["-timeout", `${timeout}s`, ...(picture ? ["-visualize", picture] : [])];
    // The toolchain builds the checker, and the test tier puts it on PATH.
    const { status, stdout, stderr } = await collect(["judge", ...options, ...files]);
    if (status > 1) {
        throw new Error(stderr.trim());
    }
    return JSON.parse(stdout) as Verdict;
}
