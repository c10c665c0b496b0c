/** Runs tests of the functions tier against a modified copy of the scripts. */
import { type ChildProcess, spawn } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { SHIPPED } from "../../support/scripts";
import { sandboxCommand } from "../sandbox";
import { CHECKOUT } from "../../support/paths";
import type { Unit } from "./units";

export interface Question {
    files: string[];
    /** A regular expression; all tests of the files when missing. */
    grep?: string;
    /** The timeout after which a running shell fails its test. */
    seconds: number;
    /** The file that instrumented scripts write to. */
    notes?: string;
}

export interface Failure {
    /** The titles of the test and of its unit. */
    title: string;
    unit: string;
    /** A shell exceeded the timeout, as opposed to a failed assertion. */
    timedOut?: boolean;
}

export interface Answer {
    /** The first failure, which ends the run. */
    failure?: Failure;
    /** The units that ran. */
    units: Unit[];
}

/** One run at a time. */
export class Runner {
    private readonly scripts = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-mutant-"));
    private worker: ChildProcess | undefined;

    constructor(private readonly env: NodeJS.ProcessEnv) {
        fs.cpSync(SHIPPED, this.scripts, { recursive: true });
    }

    /** `changed` maps script names to replacement text. Throws if the run aborts or no test runs. */
    async run(question: Question, changed: Record<string, string> = {}): Promise<Answer> {
        const copyOf = (name: string) => path.join(this.scripts, name);
        Object.entries(changed).forEach(([name, text]) => fs.writeFileSync(copyOf(name), text));
        try {
            const answer = await this.ask(question);
            if (!answer.failure && answer.units.length === 0) {
                throw new Error(`no test ran in ${question.files.join(", ")}`);
            }
            return answer;
        } finally {
            Object.keys(changed).forEach((name) => fs.copyFileSync(path.join(SHIPPED, name), copyOf(name)));
        }
    }

    end(): void {
        this.worker?.kill("SIGKILL");
        fs.rmSync(this.scripts, { recursive: true, force: true });
    }

    private ask(question: Question): Promise<Answer> {
        const worker = (this.worker ??= this.start());
        return new Promise((resolve, reject) => {
            const brokeOff = () => reject(new Error("the test worker exited"));
            worker.once("exit", brokeOff).once("message", (answer: Answer) => {
                worker.off("exit", brokeOff);
                resolve(answer);
            });
            worker.send(question);
        });
    }

    private start(): ChildProcess {
        const node = [
            process.execPath,
            "--require",
            "tsx/cjs",
            path.join(CHECKOUT, "tests/support/shell/mutation-worker.ts"),
        ];
        const [command, ...args] = sandboxCommand(node);
        const env = { ...this.env, SCRIPTS_UNDER_TEST: this.scripts };
        const worker = spawn(command!, args, { cwd: CHECKOUT, env, stdio: ["ignore", "ignore", "inherit", "ipc"] });
        return worker.once("exit", () => (this.worker = undefined));
    }
}
