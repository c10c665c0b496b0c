/** Reads the kill points that shim.sh logs during a run, and kills a pod at one of them. */
import * as fs from "fs";
import * as path from "path";

import type { Cluster } from "../../support/shell/cluster";
import type { FakePod } from "../../support/shell/pod";
import { waitFor } from "../../support/shell/wait";

/** The shell command that makes a cluster's scripts log their points; see shim.sh. */
export const SHELL = ["/toolbox/sh", "/points/shim.sh"];

/** Seconds after a scenario ends during which its points still count: one interval of the reconcile loop. */
const AFTERWARDS = 5;
const SHIM = path.join(__dirname, "shim.sh");

export class Points {
    private readonly directory: string;

    /** The cluster must have been created with {@link SHELL}, and its pods must not have started. */
    constructor(private readonly cluster: Cluster) {
        this.directory = path.join(cluster.folder, "points");
        fs.mkdirSync(this.directory, { recursive: true });
        fs.copyFileSync(SHIM, path.join(this.directory, "shim.sh"));
        this.forget();
    }

    /** Resets the state for a new run. */
    forget(): void {
        fs.writeFileSync(this.file("log"), "");
        fs.rmSync(this.file("claimed"), { recursive: true, force: true });
        this.disarm();
    }

    /** The distinct points that these ordinals passed in this run, in order of first appearance. */
    passed(ordinals: number[]): string[] {
        const names = new Set(this.names(ordinals));
        const lines = fs.readFileSync(this.file("log"), "utf8").trim().split("\n");
        const points = lines.map((line) => line.split("\t")).filter(([pod]) => names.has(pod!));
        return [...new Set(points.map(([, point]) => point!))];
    }

    /** Runs `work` and kills the first of `ordinals` to reach the point. Returns the killed pod, if any. */
    async strike(point: string, ordinals: number[], work: () => Promise<unknown>): Promise<FakePod | undefined> {
        this.names(ordinals).forEach((name) => fs.writeFileSync(this.file(`armed-${name}`), `${point}\n`));
        let struck: FakePod | undefined;
        const watch = setInterval(() => {
            const name = this.claimedBy();
            // A container that has just started can be killed only once its PID 1 is known. It waits at the point until
            // then.
            if (name && !struck) {
                struck = this.cluster.pods.find((pod) => pod.name === name && pod.crash());
            }
        }, 2);
        try {
            await work();
            // The last points come shortly after the cluster is healthy.
            await waitFor("the last points", () => struck, { limit: AFTERWARDS, interval: 20 }).catch(() => undefined);
        } finally {
            clearInterval(watch);
            this.disarm();
        }
        return struck;
    }

    /** The pod names, whether or not the pods exist yet. */
    private names(ordinals: number[]): string[] {
        return ordinals.map((ordinal) => `${this.cluster.set}-${ordinal}`);
    }

    private claimedBy(): string {
        const file = this.file("claimed/pod");
        return fs.existsSync(file) ? fs.readFileSync(file, "utf8").trim() : "";
    }

    private disarm(): void {
        for (const name of fs.readdirSync(this.directory).filter((each) => each.startsWith("armed-"))) {
            fs.rmSync(this.file(name));
        }
    }

    private file(name: string): string {
        return path.join(this.directory, name);
    }
}
