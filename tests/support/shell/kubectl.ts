// Starting kubectl is most of the cost of a call, so one resident process runs kubectl commands for the tests and all
// pods. See kubectl/main.go.
import { type ChildProcess, execFile, spawn } from "child_process";
import * as fs from "fs";
import * as net from "net";
import { promisify } from "util";

import { feed } from "../../../tools/support/run";
import { waitFor } from "./wait";

const HOST = "127.0.0.1";
/** Must match the port in kubectl/ask-kubectl. */
const PORT = 12390;

/** The address of an API server, and the credentials for it. */
export interface Access {
    server: string;
    /** The path of the CA bundle that verifies the server's certificate. */
    ca: string;
    token: string;
    /** The same settings as a file, for the kubectl binary. */
    kubeconfig: string;
}

interface Answer {
    /** The resident process does not implement the command. */
    unknown?: boolean;
    code: number;
    output: string;
    errors: string;
}

/** Runs the kubectl binary and returns its output. Rejects with its error output if it fails. */
export async function kubectl({ kubeconfig }: Access, args: string[], input?: string): Promise<string> {
    const command = promisify(execFile)("kubectl", ["--kubeconfig", kubeconfig, ...args], { maxBuffer: 1 << 26 });
    feed(command.child, input);
    return (await command).stdout;
}

export class ResidentKubectl {
    private process: ChildProcess | undefined;

    async start(log: string): Promise<void> {
        const file = fs.openSync(log, "a");
        this.process = spawn("resident-kubectl", [`${HOST}:${PORT}`], { stdio: ["ignore", file, file] });
        fs.closeSync(file);
        await waitFor("resident-kubectl", () => this.ask({ args: [] }));
    }

    stop(): void {
        this.process?.kill("SIGKILL");
    }

    /** The same as {@link kubectl}. */
    async run(access: Access, args: string[], input = ""): Promise<string> {
        const { server, token } = access;
        const ca = fs.readFileSync(access.ca, "utf8");
        const answer = await this.ask({ args, input, server, token, ca, namespace: "default" });
        if (answer.unknown) {
            return kubectl(access, args, input);
        }
        const { code, output, errors } = answer;
        if (code !== 0) {
            throw Object.assign(new Error(`kubectl ${args.join(" ")}: ${errors}`), { code, stderr: errors });
        }
        return output;
    }

    private ask(request: object): Promise<Answer> {
        return new Promise((resolve, reject) => {
            const socket = net.connect(PORT, HOST, () => socket.write(`${JSON.stringify(request)}\n`));
            const parts: Buffer[] = [];
            socket.on("data", (part: Buffer) => parts.push(part));
            socket.on("error", reject);
            socket.on("end", () => {
                try {
                    resolve(JSON.parse(Buffer.concat(parts).toString()) as Answer);
                } catch (error) {
                    reject(error as Error);
                }
            });
        });
    }
}
