// The script tests run in new mount, network and PID namespaces. There they own port 53 and all of 127.0.0.0/8, cannot
// conflict with anything else on the machine, and leave nothing behind however they end.
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

const INIT = path.join(__dirname, "sandbox.sh");

/** Where sandbox.sh mounts {@link sandboxRoot}. */
export const SANDBOX_ROOT = "/mnt";

/** The in-memory directory that holds everything the tests write. It is discarded with the sandbox. */
export function sandboxRoot(): string {
    const root = process.env.SCRIPTS_SANDBOX;
    if (!root) {
        throw new Error("the script tests need their sandbox: run `npm test -- scripts`");
    }
    return root;
}

/** Why this machine cannot run the script tests, or undefined when it can. */
export function sandboxUnavailable(): string | undefined {
    if (process.platform !== "linux") {
        return `the script tests need Linux namespaces; this is ${process.platform}`;
    }
    if (__dirname.startsWith(`${SANDBOX_ROOT}/`)) {
        return `the script tests mount over ${SANDBOX_ROOT}, so the checkout must be elsewhere`;
    }
    // Skip sandbox.sh: it needs busybox, which may not be installed yet.
    const attempt = spawnSync("unshare", [...namespaces(), "true"], { encoding: "utf8", timeout: 20_000 });
    if (attempt.status === 0) {
        return undefined;
    }
    const reason = attempt.error?.message ?? (attempt.stderr.trim() || `status ${attempt.status}`);
    return `cannot create namespaces for the script tests (unshare): ${reason}`;
}

/**
 * The command line that runs `argv` inside a new sandbox. It ends with `argv`'s own status. Killing the process that
 * this starts, with any signal, ends everything in the sandbox.
 */
export function sandboxCommand(argv: string[]): string[] {
    return ["unshare", ...namespaces(), "/bin/sh", INIT, ...argv];
}

function namespaces(): string[] {
    const user = process.getuid?.() === 0 ? [] : ["--user", "--map-root-user"];
    return [...user, ...uptimeOffset(), "--mount", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"];
}

/**
 * Sets the uptime to one day if the kernel has time namespaces. Tests use timestamps in the past, and CI machines have
 * only just booted.
 */
function uptimeOffset(): string[] {
    return fs.existsSync("/proc/self/ns/time") ? ["--time", "--boottime", "86400"] : [];
}
