// Calls the scripts' functions one at a time in the pods' shell, with stubbed responses from etcd and Kubernetes. The
// integration tests cover the real responses; stubs make the rare ones testable.
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import {
    POD_CONSTANTS,
    DEFRAGMENTATION_CONSTANTS,
    JOB_CONSTANTS,
    UNJOINABLE_VERSIONS,
} from "../../../components/etcd-cluster/contract/shared-constants";
import { isEntryPoint, scriptNames, SCRIPTS, SOURCE_LINE, sourcedBy } from "../../../tools/support/scripts";
import { signalGroup } from "../../../tools/support/signal";
import { sandboxRoot } from "../../../tools/test-runner/sandbox";

export interface Called {
    status: number | null;
    /** Standard output, by line. */
    out: string[];
    /** Standard error: the log. */
    said: string;
}

/** The members' host name pattern. The helpers below build lines as `etcdctl member list` prints them. */
export const HOSTS = "set-%.svc.default.svc.cluster.local";
export const url = (ordinal: number) => `http://${HOSTS.replace("%", String(ordinal))}:2380`;
export const client = (ordinal: number) => `http://${HOSTS.replace("%", String(ordinal))}:2379`;
export const voter = (ordinal: number, id = `a${ordinal}`) =>
    `${id}, started, set-${ordinal}, ${url(ordinal)}, ${client(ordinal)}, false`;
export const learner = (ordinal: number, id = `a${ordinal}`) => voter(ordinal, id).replace(/false$/, "true");
/** A learner that was added but has never started. */
export const fresh = (ordinal: number, id = `a${ordinal}`) => `${id}, unstarted, , ${url(ordinal)}, , true`;

/** A shell that runs longer than this fails its test. */
export const LIMIT = { seconds: 60 };

const LIBRARY = scriptNames().filter((name) => name.startsWith("lib/"));

/** The lock is free unless a test sets WITH_LOCK. */
const NO_LOCK = "lock_take() { :; }; lock_rewrite() { :; }; renew_lock() { :; }";

let toolbox = "";
let count = 0;

function tools(): string {
    if (toolbox === "") {
        const folder = path.join(sandboxRoot(), "functions-toolbox");
        fs.mkdirSync(folder, { recursive: true });
        const { status, stderr } = spawnSync("busybox", ["--install", "-s", folder], { encoding: "utf8" });
        if (status !== 0) {
            throw new Error(stderr);
        }
        toolbox = folder;
    }
    return toolbox;
}

/** Removes the directories of all shells. */
export function cleanUp(): void {
    fs.rmSync(path.join(sandboxRoot(), "functions"), { recursive: true, force: true });
}

const textOf = (name: string) => fs.readFileSync(path.join(SCRIPTS, name), "utf8");

/**
 * The source of an entry point (its modules, then itself without the call of main), or of a module (lib/, then itself).
 */
function sources(name: string): string[] {
    const text = textOf(`${name}.sh`);
    const modules = isEntryPoint(text) ? sourcedBy(text) : LIBRARY;
    return [...modules.map(textOf), text.replace(SOURCE_LINE, "").replace(/^main "\$@"$/m, "")];
}

/** A pod's directories, and a shell that has loaded a script's functions without running the script. */
export class Shell {
    readonly folder = path.join(sandboxRoot(), "functions", String(++count));
    private readonly env: Record<string, string> = {};

    /** `scripts`: modules in load order, or an entry point, which sources its own. `ordinal`: the pod's ordinal. */
    constructor(
        private readonly scripts: string[],
        private readonly ordinal = 0,
    ) {
        for (const name of ["data", "state", "secrets"]) {
            fs.mkdirSync(path.join(this.folder, name), { recursive: true });
        }
    }

    /** Sets environment variables that the pod template has only in some configurations. */
    with(env: Record<string, string>): this {
        Object.assign(this.env, env);
        return this;
    }

    /** Writes a file of the pod ("data/formed", "state/leaving"). */
    has(name: string, text = "yes"): this {
        fs.mkdirSync(path.dirname(path.join(this.folder, name)), { recursive: true });
        fs.writeFileSync(path.join(this.folder, name), `${text}\n`);
        return this;
    }

    /** The content of a file, or undefined. */
    file(name: string): string | undefined {
        const file = path.join(this.folder, name);
        return fs.existsSync(file) ? fs.readFileSync(file, "utf8").trim() : undefined;
    }

    /** Sets the cluster state that cluster_state_read returns, one key per line. */
    clusterState(...lines: string[]): this {
        const text = lines.map((line) => `${line}\n`).join("");
        fs.writeFileSync(path.join(this.folder, "state/cluster-state"), text);
        return this;
    }

    /**
     * Loads the functions and runs `code`, which may redefine some of them. The cluster state is the one set by
     * `clusterState`, the STS_ variables describe three replicas, and `sleep` returns at once.
     */
    run(code: string, list: string[] = []): Called {
        const parts = this.scripts.flatMap(sources);
        const given = `
            sleep() { :; }
            cluster_state_read() { if [ ! -e "$STATE_DIR/cluster-state" ]; then KUBE_ERROR=unreadable; return 1; fi; cp "$STATE_DIR/cluster-state" "$STATE_DIR/cluster-state.$$"; }
            kube_read_statefulset() { :; }
            cluster_state_read_with_statefulset() {
                CLUSTER_STATE_SEEN=no STS_SEEN=no
                if cluster_state_read; then CLUSTER_STATE_SEEN=yes; fi
                if kube_read_statefulset; then STS_SEEN=yes; fi
                [ "$CLUSTER_STATE_SEEN$STS_SEEN" = yesyes ]
            }
            cluster_state_set() { echo "cluster_state_set $*"; }
            cluster_state_compare_and_set() { echo "cluster_state_compare_and_set $*"; }
            ${this.env.WITH_LOCK ? "" : NO_LOCK}
            disk_query_cluster_id() { echo id; }
            CLUSTER_STATE_SEEN=yes STS_SEEN=yes REACHABLE=yes
            STS_UID=uid STS_LIVE=yes STS_REPLICAS=3 STS_PODS=3 STS_SETTLED=yes IS_LEADER=1
            KUBE_ERROR='' CTL_ERROR='' VOTER=voter SERVER_ID=a${this.ordinal} SERVER_VERSION=3.5.0
        `;
        const { pid, error, status, stdout, stderr } = spawnSync("setsid", ["ash", "-s"], {
            input: `${parts.join("\n")}\n${given}\n${code}\n`,
            encoding: "utf8",
            timeout: LIMIT.seconds * 1000,
            // member/start.sh would survive SIGTERM.
            killSignal: "SIGKILL",
            env: {
                PATH: tools(),
                ...{ POD_NAME: `set-${this.ordinal}`, POD_NAMESPACE: "default", SET_NAME: "set", SERVICE_NAME: "svc" },
                ...{
                    CLUSTER_DOMAIN: "cluster.local",
                    CLUSTER_STATE_NAME: "marker",
                    REQUEST_NAME: "request",
                    INITIAL_CLUSTER_TOKEN: "token",
                    MAX_REPLICAS: "9",
                },
                ...{ ...POD_CONSTANTS, ...JOB_CONSTANTS, ...DEFRAGMENTATION_CONSTANTS, UNJOINABLE_VERSIONS },
                DATA_ROOT: path.join(this.folder, "data"),
                STATE_DIR: path.join(this.folder, "state"),
                SCRIPTS_DIR: SCRIPTS,
                // preStop logs here if it can. The path does not exist, so it logs to standard error.
                CONSOLE: path.join(this.folder, "nowhere", "console"),
                TERMINATION_LOG: path.join(this.folder, "state/verdict"),
                SECRETS_DIR: path.join(this.folder, "secrets"),
                LIST: list.join("\n"),
                ...this.env,
            },
        });
        // Kill any processes left in the background.
        signalGroup(pid, "SIGKILL");
        // A shell that exits early has not read all of its input.
        if (error && (error as NodeJS.ErrnoException).code !== "EPIPE") {
            throw new Error(`the shell did not finish (${error.message}): ${stderr?.slice(-500)}`);
        }
        return { status, out: stdout.split("\n").filter((line) => line !== ""), said: stderr };
    }

    /** Whether a function, or any code, succeeds. */
    succeeds(code: string, list: string[] = []): boolean {
        const { out, said } = this.run(`if { ${code}; } >/dev/null; then echo yes; else echo no; fi`, list);
        if (!["yes", "no"].includes(out.at(-1) ?? "")) {
            throw new Error(`no answer: ${said}`);
        }
        return out.at(-1) === "yes";
    }
}
