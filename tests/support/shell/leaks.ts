// Passwords must never appear on a command line. This detector scans /proc/*/cmdline in a worker thread throughout the
// tests, and also recognises the encodings in which a shell script might pass a password.
import * as path from "path";
import { Worker } from "worker_threads";

/** Every encoding of a secret that counts as a leak. */
export function formsOf(secret: string): string[] {
    const base64 = Buffer.from(secret).toString("base64");
    const withNewline = Buffer.from(`${secret}\n`).toString("base64");
    const forms = [secret, base64.replace(/=+$/, ""), withNewline.replace(/=+$/, ""), encodeURIComponent(secret)];
    return [...new Set([...forms, JSON.stringify(secret).slice(1, -1)])];
}

export class LeakWatch {
    private readonly leaks = new Set<string>();
    private readonly worker = new Worker(path.join(__dirname, "leak-sampler.mjs"));
    private readonly needles = new Set<string>();
    private looked: () => void = () => undefined;

    constructor() {
        this.worker.unref();
        this.worker.on("message", (message: { leak: string } | { looked: true }) => {
            if ("leak" in message) {
                this.leaks.add(message.leak);
            } else {
                this.looked();
            }
        });
    }

    /** Treats every encoding of this secret as a leak from here on. */
    forbid(secret: string): void {
        formsOf(secret).forEach((form) => this.needles.add(form));
        this.worker.postMessage([...this.needles]);
    }

    /** Runs one more scan, and returns the command lines that contained a secret since the last call. */
    async take(): Promise<string[]> {
        await new Promise<void>((resolve) => {
            this.looked = resolve;
            this.worker.postMessage("look");
        });
        const found = [...this.leaks];
        this.leaks.clear();
        return found;
    }

    /** Throws when the text holds one of the forbidden strings. */
    checkText(what: string, text: string): void {
        for (const needle of this.needles) {
            if (text.includes(needle)) {
                throw new Error(
                    `the password is in ${what}: ${text.split("\n").find((line) => line.includes(needle))}`,
                );
            }
        }
    }

    async stop(): Promise<void> {
        await this.worker.terminate();
    }
}
