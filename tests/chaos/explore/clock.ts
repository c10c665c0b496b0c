/** The scripts' clock. It runs faster than real time so that their timers expire sooner, and a sequence can step it. */
import * as fs from "fs";
import * as path from "path";
import { now } from "./pace";

/** Script seconds per explorer second. This does not speed up `sleep` or etcd. */
export const SPEED = 3;

const SHIM = path.join(__dirname, "shim.sh");

/** The shell command that makes a cluster's scripts use this clock. */
export const SHELL = ["/toolbox/sh", "/points/shim.sh"];
export const CLOCK_ENVIRONMENT = { UPTIME: "/points/uptime" };

export class Clock {
    private readonly began = now();
    /** The Unix time at which the pods' clocks start. */
    private readonly start = Math.floor(Date.now() / 1000);
    private readonly timer: NodeJS.Timeout;
    private written = -1;

    /** `directory` is mounted in the pods as /points. */
    constructor(private readonly directory: string) {
        fs.mkdirSync(directory, { recursive: true });
        fs.copyFileSync(SHIM, path.join(directory, "shim.sh"));
        this.write();
        this.timer = setInterval(() => this.write(), 100);
    }

    /** Steps one pod's clock forward or back. */
    step(pod: string, seconds: number): void {
        const file = path.join(this.directory, `step-${pod}`);
        const before = fs.existsSync(file) ? Number(fs.readFileSync(file, "utf8")) : 0;
        fs.writeFileSync(file, `${before + seconds}\n`);
    }

    stop(): void {
        clearInterval(this.timer);
    }

    private write(): void {
        const passed = Math.floor(((now() - this.began) / 1000) * SPEED);
        if (passed === this.written) {
            return;
        }
        this.written = passed;
        this.replace("now", `${this.start + passed}\n`);
        this.replace("uptime", `${1000 + passed}.00 0.00\n`);
    }

    private replace(name: string, content: string): void {
        fs.writeFileSync(path.join(this.directory, `${name}.tmp`), content);
        fs.renameSync(path.join(this.directory, `${name}.tmp`), path.join(this.directory, name));
    }
}
