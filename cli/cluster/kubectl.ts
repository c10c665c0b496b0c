/** Runs the user's kubectl, so that contexts, credential plugins and proxies work as they do there. */
import { AsyncLocalStorage } from "async_hooks";
import { spawn, type ChildProcess, type StdioOptions } from "child_process";

export interface Outcome {
    status: number;
    stdout: string;
    stderr: string;
}

export interface RunOptions {
    input?: string;
    /** The time limit. The default is one minute. */
    seconds?: number;
    signal?: AbortSignal;
}

export interface Kubectl {
    /** Throws only if kubectl is not installed. */
    run(args: string[], options?: RunOptions): Promise<Outcome>;
    start(args: string[], stdio: StdioOptions): ChildProcess;
}

export const NO_KUBECTL = "kubectl is not on PATH; install it (https://kubernetes.io/docs/tasks/tools/)";

export function kubectlWith(flags: string[]): Kubectl {
    const start: Kubectl["start"] = (args, stdio) => spawn("kubectl", [...flags, ...args], { stdio });
    return { start, run: (args, options) => collect(start(args, "pipe"), options) };
}

/** Runs before a kubectl call, and throws to prevent it. */
type Guard = () => Promise<void>;

const guards = new AsyncLocalStorage<Guard | undefined>();

/** Runs `guard` before each kubectl `run` in `work`, on any Cluster, so that no step of `work` can skip the check. */
export const withGuard = <T>(guard: Guard, work: () => Promise<T>): Promise<T> => guards.run(guard, work);

/** Wraps `kubectl` so that it runs the guard of an enclosing `withGuard`. */
export function guarded(kubectl: Kubectl): Kubectl {
    return {
        start: (args, stdio) => kubectl.start(args, stdio),
        async run(args, options) {
            const guard = guards.getStore();
            if (guard) {
                // The guard's own calls are not guarded.
                await guards.run(undefined, guard);
            }
            return kubectl.run(args, options);
        },
    };
}

export async function collect(child: ChildProcess, { input, seconds = 60, signal }: RunOptions = {}): Promise<Outcome> {
    const outcome = { stdout: "", stderr: "" };
    child.stdout!.setEncoding("utf8").on("data", (text: string) => (outcome.stdout += text));
    child.stderr!.setEncoding("utf8").on("data", (text: string) => (outcome.stderr += text));
    // The exit status reports why kubectl did not read its input.
    child.stdin!.on("error", () => {}).end(input);
    const stop = () => {
        outcome.stderr += "no answer in time";
        child.kill("SIGKILL");
        // A credential plugin may outlive kubectl, and keep the pipes open.
        [child.stdout, child.stderr].forEach((stream) => stream!.destroy());
    };
    const timer = setTimeout(stop, seconds * 1000);
    signal?.addEventListener("abort", stop);
    const status = await waitForExit(child).finally(() => clearTimeout(timer));
    return { ...outcome, status };
}

const notInstalled = (program: string): string => (program === "kubectl" ? NO_KUBECTL : `${program} is not on PATH`);

export function waitForExit(child: ChildProcess): Promise<number> {
    return new Promise((resolve, reject) => {
        child.once("close", (status) => resolve(status ?? 1));
        child.once("error", (error: NodeJS.ErrnoException) =>
            reject(error.code === "ENOENT" ? new Error(notInstalled(child.spawnfile)) : error),
        );
    });
}

/** Returns the stdout of a call, and throws if the call fails. */
export async function succeeding(call: Outcome | Promise<Outcome>, action: string): Promise<string> {
    const { status, stdout, stderr } = await call;
    if (status !== 0) {
        const advice = NO_ACCESS.test(stderr) ? `\n${CHECK_ACCESS}` : "";
        throw new Error(`cannot ${action}: ${extractError(stderr)}${advice}`);
    }
    return stdout;
}

const NO_ACCESS =
    /Unable to connect to the server|connection to the server|must be logged in|^error: .*(config|context)/m;
const CHECK_ACCESS =
    "kubectl has no access to Kubernetes, so etcd's state is unknown. Check --kubeconfig, --context and your login with: kubectl get pods";

/** Returns stderr without etcdctl's JSON log, kubectl's log and exit status line, and the script in the URL of an exec. */
export const extractError = (stderr: string): string =>
    stderr
        .replace(/^(\{|E\d{4} |command terminated with exit code).*\n?/gm, "")
        .replace(/\?command=[^\s"]*/g, "")
        .trim();
