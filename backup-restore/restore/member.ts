/** Runs the entry points of the member that gets the data. Each name is a script in components/etcd-cluster/scripts/member/. */
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import type { Readable } from "stream";
import { text } from "stream/consumers";

import { MINUTE, SECOND, variable } from "../support";
import type { Request } from "./request";

type Call =
    | ["receive", "describe" | "discard"]
    | ["receive", "unpack", kilobytes: number, copy: string]
    | ["receive", "accept", directory: string, copy: string]
    | ["for-cli/upload", "size" | "send" | "delete", name: string]
    | ["for-cli/safety-copy", "send" | "delete", nonce: string]
    | ["for-cli/report"];

interface Transfer {
    input?: Readable;
    /** A file descriptor. */
    output?: number;
    bytes?: number;
    /** The API server translates WebSockets to SPDY, which doubles the time. kubectl 1.38 ignores this. */
    prefersSpdy?: boolean;
}

const CALL_TIMEOUT = 2 * MINUTE;
const LEAST_BYTES_PER_SECOND = 2 ** 21;

/** Returns the script's output. */
export async function callMember({ pod }: Request, [script, ...args]: Call, transfer: Transfer = {}): Promise<string> {
    const { input, output, bytes = 0, prefersSpdy } = transfer;
    const exec = [`--namespace=${variable("POD_NAMESPACE")}`, "exec", "-i", pod, "-c", "etcd", "--"];
    const child = spawn("kubectl", [...exec, "/toolbox/sh", `/scripts/member/${script}.sh`, ...args.map(String)], {
        env: { ...process.env, ...(prefersSpdy && { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: "false" }) },
        stdio: [input ?? "ignore", output ?? "pipe", "pipe"],
        timeout: CALL_TIMEOUT + Math.ceil(bytes / LEAST_BYTES_PER_SECOND) * SECOND,
        killSignal: "SIGKILL",
    });
    const [stdout, stderr] = await Promise.all([
        child.stdout ? text(child.stdout) : "",
        text(child.stderr!),
        once(child, "close"),
    ]);
    if (child.exitCode !== 0) {
        const line = stderr.split("\n").findLast((each) => each !== "" && !each.startsWith("command terminated"));
        const ending = child.killed ? "timed out" : `exited with status ${child.exitCode}`;
        throw new Error(line?.slice(0, 300) ?? `kubectl exec ${ending}`);
    }
    return stdout.trim();
}

/** Writes the script's output, of up to `bytes`, to a file. The caller must check that all of it has arrived. */
export async function downloadFromMember(request: Request, call: Call, file: string, bytes: number): Promise<void> {
    await using output = await fs.promises.open(file, "w", 0o600);
    await callMember(request, call, { output: output.fd, bytes });
}
