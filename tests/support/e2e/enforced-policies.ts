// Enforces NetworkPolicies during a test. The local cluster's network does not enforce them, so
// sigs.k8s.io/kube-network-policies checks each new pod connection. Its rules are in the first node's network namespace
// and disappear with it.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { joinGroups } from "../../../tools/dev-cluster/kubernetes/cgroups";
import { nodesOf } from "../../../tools/dev-cluster/kubernetes/network";
import { home } from "./processes";
import { waitFor } from "../shell/wait";

const PROGRAM = "kube-network-policies";
const QUEUE = 100;

/**
 * The traffic that is queued for the enforcer: pod to pod, and pod to node, where DNS and the API server run. These are
 * iptables rules because the enforcer's own rules need CONFIG_NFT_QUEUE, which many kernels lack, and miss traffic to
 * the node. Traffic from the node is exempt, as Kubernetes specifies.
 */
const QUEUED = [["FORWARD"], ["INPUT", "-i", "cni0"]].map((where) => [
    ...where,
    ...["-m", "conntrack", "--ctstate", "NEW", "-j", "NFQUEUE", "--queue-num", String(QUEUE)],
]);

const rules = (operation: "-I" | "-D") => QUEUED.map((rule) => ["iptables", "-w", operation, ...rule]);

function tried([program, ...args]: string[]): string | undefined {
    const { status, stderr, error } = spawnSync(program!, args, { encoding: "utf8" });
    return status === 0 ? undefined : (error?.message ?? stderr.trim().split("\n")[0]);
}

/**
 * Returns why this kernel cannot queue packets for a program, or undefined. Probes in a temporary network namespace.
 */
export function enforcementUnavailable(): string | undefined {
    const [problem] = rules("-I").flatMap((rule) => tried(["unshare", "--net", ...rule]) ?? []);
    return problem && `iptables with NFQUEUE: ${problem}`;
}

/** Runs `work` while all NetworkPolicies of the cluster are enforced. */
export async function withEnforcedPolicies(work: () => Promise<void>): Promise<void> {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-policies-"));
    const stop = start(directory);
    try {
        await waitFor("policies to be enforced", isEnforced, { report: () => logOf(directory) });
        const [problem] = rules("-I").flatMap((rule) => tried(rule) ?? []);
        assert.equal(problem, undefined);
        await work();
    } finally {
        await stop();
        fs.rmSync(directory, { recursive: true, force: true });
    }
}

/**
 * Starts the enforcer, and returns a function that stops it and removes its rules. It runs in the cluster's cgroups, so
 * it cannot outlive the cluster.
 */
function start(directory: string): () => Promise<void> {
    const { server, token, ca } = administrator();
    fs.writeFileSync(path.join(directory, "token"), token, { mode: 0o600 });
    fs.copyFileSync(ca, path.join(directory, "ca.crt"));
    const [node] = nodesOf(1);
    const flags = [
        "--hostname-override",
        node!.name,
        "--nfqueue-id",
        String(QUEUE),
        "--metrics-bind-address",
        "127.0.0.1:0",
    ];
    const script = path.join(__dirname, "enforced-policies.sh");
    const [first, ...args] = joinGroups(home(), ["/bin/sh", script, directory, PROGRAM, ...flags]);
    const log = fs.openSync(path.join(directory, "log"), "w");
    const env = {
        PATH: process.env.PATH,
        KUBERNETES_SERVICE_HOST: server.hostname,
        KUBERNETES_SERVICE_PORT: server.port,
    };
    const child = spawn(first!, args, { stdio: ["ignore", log, log], env });
    fs.closeSync(log);
    const ended = new Promise((resolve) => child.once("close", resolve));
    return async () => {
        rules("-D").forEach(tried);
        // A graceful shutdown would take several seconds.
        child.kill("SIGKILL");
        await ended;
        // This table exists only if the kernel accepted the enforcer's own rules.
        tried(["nft", "delete", "table", "inet", PROGRAM]);
    };
}

const logOf = (directory: string) => fs.readFileSync(path.join(directory, "log"), "utf8");

/** The kernel lists only queues that have a reader. */
function isEnforced(): boolean {
    const queues = fs.readFileSync("/proc/net/netfilter/nfnetlink_queue", "utf8");
    return new RegExp(`^ *${QUEUE} `, "m").test(queues);
}

interface Kubeconfig {
    clusters: [{ cluster: { server: string; "certificate-authority": string } }];
    users: [{ user: { token: string } }];
}

function administrator(): { server: URL; token: string; ca: string } {
    const text = fs.readFileSync(process.env.TEST_KUBECONFIG!, "utf8");
    const { clusters, users } = JSON.parse(text) as Kubeconfig;
    const { server, "certificate-authority": ca } = clusters[0].cluster;
    return { server: new URL(server), token: users[0].user.token, ca };
}
