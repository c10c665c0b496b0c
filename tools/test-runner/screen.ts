/**
 * Shares one terminal among parallel programs, each of which writes to a file. The first program's output is shown
 * live, and the others' when they exit. A periodic line shows that they are still running.
 */
import * as fs from "fs";

import { duration, say } from "../support/progress";

/** How often the live program's output is polled. */
const LOOK_MS = 200;
/** How often a progress line is printed for the other programs. */
const SIGN_MS = 30_000;
const WIDTH = 100;

interface Job {
    name: string;
    file: string;
    /** Bytes that were shown. */
    shown: number;
    begun: number;
    /** Shown only while no other job is running. */
    aside: boolean;
}

export class Screen {
    private readonly jobs: Job[] = [];
    private timers: NodeJS.Timeout[] = [];
    private live: Job | undefined;

    /** Follows `file` as a job's output until `closed`. An `aside` job is shown only while no other job is running. */
    opened(name: string, file: string, aside = false): void {
        this.jobs.push({ name, file, shown: 0, begun: Date.now(), aside });
        if (this.timers.length === 0) {
            this.timers = [setInterval(() => this.look(), LOOK_MS), setInterval(() => this.sign(), SIGN_MS)];
        }
        this.look();
    }

    /** Prints the remaining output of a job that has ended. */
    closed(name: string): void {
        this.look();
        const job = this.jobs.find((each) => each.name === name)!;
        this.jobs.splice(this.jobs.indexOf(job), 1);
        this.show(job, true);
        if (this.jobs.length === 0) {
            this.timers.forEach(clearInterval);
            this.timers = [];
        }
        this.look();
    }

    private get first(): Job | undefined {
        return this.jobs.find(({ aside }) => !aside) ?? this.jobs[0];
    }

    private look(): void {
        if (this.first) {
            this.show(this.first, false);
        }
    }

    /**
     * Prints new complete lines, under a heading if another job printed last. Once the job has ended, it also prints a
     * partial line.
     */
    private show(job: Job, ended: boolean): void {
        const text = fs.readFileSync(job.file).subarray(job.shown);
        const length = ended ? text.length : text.lastIndexOf("\n") + 1;
        if (length === 0) {
            return;
        }
        if (this.live !== job) {
            say(`\n== ${job.name}${job.shown > 0 ? ", continued" : ""}`);
            this.live = job;
        }
        process.stdout.write(text.subarray(0, length).toString());
        job.shown += length;
    }

    private sign(): void {
        for (const { name, begun, file } of this.jobs.filter((job) => job !== this.first)) {
            say(`  ... ${name}: ${duration(Date.now() - begun)}${lastLine(file)}`);
        }
    }
}

/** The last line of a file, truncated. */
function lastLine(file: string): string {
    const line = fs.readFileSync(file, "utf8").trimEnd().split("\n").pop()!.trim();
    return line && `, ${line.length > WIDTH ? `${line.slice(0, WIDTH)}…` : line}`;
}
