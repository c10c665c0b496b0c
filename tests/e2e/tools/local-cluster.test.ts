// The local Kubernetes cluster leaves nothing behind, even if the process that starts it or one of its daemons is
// killed. A killed start does not break the next one.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { localClusterStatus, startLocalCluster, stopLocalCluster } from "../../../tools/dev-cluster/kubernetes";
import { groupOf, groupProcesses, joinGroups } from "../../../tools/dev-cluster/kubernetes/cgroups";
import { daemonsOf } from "../../../tools/dev-cluster/kubernetes/daemons";
import { ensureSandbox } from "../../../tools/dev-cluster/kubernetes/sandbox";
import { clusterTools } from "../../../tools/toolchain/cluster";
import { waitFor } from "../../support/shell/wait";

// Several nodes create the most state that could leak.
const nodes = 3;
const home = path.join(process.env.TEST_WORK ?? "/nowhere", "other-cluster");

/** The parts of the host's state where a cluster could leak something. */
function hostState(): Record<string, string[]> {
    const lines = (program: string, ...args: string[]) =>
        execFileSync(program, args, { encoding: "utf8" }).split("\n").sort();
    const mounts = fs.readFileSync("/proc/self/mountinfo", "utf8").split("\n");
    return {
        links: lines("ip", "-o", "link").map((line) => line.split(":")[1] ?? ""),
        rules: lines("nft", "list", "tables"),
        namespaces: lines("lsns", "--noheadings", "--output", "TYPE").filter((type) => type.trim() === "net"),
        mounts: mounts.map((line) => line.split(" ")[4] ?? "").sort(),
        // Search independently: the cleanup code would only find the groups that it removes.
        groups: lines("find", "/sys/fs/cgroup", "-type", "d", "-name", groupOf(home)),
        processes: groupProcesses(home).map(String),
        sockets: fs.existsSync("/run/containerd") ? fs.readdirSync("/run/containerd") : [],
    };
}

/** Starts the cluster in another process, and kills that process as soon as it prints `word`. */
async function killStarterAt(word: string): Promise<void> {
    const program = `
        const { startLocalCluster } = require(${JSON.stringify(path.join(__dirname, "../../../tools/dev-cluster/kubernetes"))});
        const { clusterTools } = require(${JSON.stringify(path.join(__dirname, "../../../tools/toolchain/cluster"))});
        clusterTools().then((tools) =>
            startLocalCluster({ home: ${JSON.stringify(home)}, tools, nodes: ${nodes}, progress: (line) => console.log(line) }));`;
    const child = spawn(process.execPath, ["--require", "tsx/cjs", "--eval", program], {
        stdio: ["ignore", "pipe", "inherit"],
    });
    const ended = new Promise((resolve) => child.once("exit", resolve));
    let output = "";
    child.stdout.on("data", (data: Buffer) => {
        output += data;
        if (output.includes(word)) {
            child.kill("SIGKILL");
        }
    });
    await ended;
    assert.ok(output.includes(word), output);
}

function programOf(pid: number): string {
    try {
        return path.basename(fs.readlinkSync(`/proc/${pid}/exe`));
    } catch {
        return "";
    }
}

/** The PIDs of the daemons, without their short-lived child processes. */
function daemons(): number[] {
    return groupProcesses(home)
        .filter((pid) => daemonsOf(nodes).includes(programOf(pid)))
        .sort();
}

describe("the local cluster", () => {
    afterEach(() => stopLocalCluster({ home }));

    for (const word of ["control plane", "container runtime", "node, DNS, storage"]) {
        it(`leaves nothing behind when the start is killed at "${word}"`, async () => {
            const before = hostState();
            await killStarterAt(word);
            assert.ok(groupProcesses(home).length > 0, "nothing had been started yet");
            assert.equal(await localClusterStatus({ home }), "broken");
            await stopLocalCluster({ home });
            await waitFor(
                "the kernel to release everything",
                () => assert.deepEqual(hostState(), before) === undefined,
            );
            assert.equal(fs.existsSync(home), false);
            assert.equal(await localClusterStatus({ home }), "absent");
        });
    }

    it("is removed although a process waits for a volume that a test has left frozen", async () => {
        const sandbox = await ensureSandbox(home, await clusterTools(), []);
        const script = `
            mkdir -p volumes/disk && truncate -s 320M volumes/disk.img && mkfs.xfs -q volumes/disk.img &&
            mount -o loop volumes/disk.img volumes/disk && fsfreeze --freeze volumes/disk && exec touch volumes/disk/file`;
        const [program, ...args] = joinGroups(home, [...sandbox.inside, "sh", "-c", `cd "$0" && ${script}`, home]);
        spawn(program!, args, { stdio: "ignore" });
        await waitFor("the write", () => groupProcesses(home).some((pid) => programOf(pid) === "touch"));
        await stopLocalCluster({ home });
        assert.deepEqual(groupProcesses(home), []);
    });

    it("starts although a kubelet exits before its node is Ready", async () => {
        const lines: string[] = [];
        const killKubelet = async () => {
            const find = () => groupProcesses(home).find((pid) => programOf(pid) === "kubelet");
            process.kill(await waitFor("a kubelet", find, { limit: 300, interval: 50 }), "SIGKILL");
        };
        const progress = (line: string) => lines.push(line);
        await Promise.all([killKubelet(), startLocalCluster({ home, tools: await clusterTools(), nodes, progress })]);
        assert.equal(await localClusterStatus({ home }), "running");
        assert.equal(daemons().length, daemonsOf(nodes).length);
        assert.match(lines.join("\n"), /kubelet\S* has exited and is started again/);
    });

    it("is reused while running, keeps its data through a repair, and is removed completely", async () => {
        const before = hostState();
        const tools = await clusterTools();
        await killStarterAt("container runtime");
        const { kubeconfig, enter } = await startLocalCluster({ home, tools, nodes });
        const run = (...args: string[]) => {
            const [program, ...rest] = [...enter, "kubectl", "--kubeconfig", kubeconfig, ...args];
            return execFileSync(program!, rest, { encoding: "utf8" }).trim();
        };
        assert.equal(run("get", "nodes", "-o", "name").split("\n").length, nodes);
        run("create", "configmap", "kept", "--from-literal", "a=b");
        const pids = daemons();
        assert.equal(pids.length, daemonsOf(nodes).length);
        await startLocalCluster({ home, tools });
        assert.deepEqual(daemons(), pids, "a running cluster was started again");

        const kubelet = pids.find((pid) => programOf(pid) === "kubelet")!;
        process.kill(kubelet, "SIGKILL");
        await waitFor(
            "the cluster to be reported as broken",
            async () => (await localClusterStatus({ home })) === "broken",
        );
        const again = await startLocalCluster({ home, tools });
        const [program, ...rest] = [...again.enter, "kubectl", "--kubeconfig", kubeconfig, "get", "configmap", "kept"];
        assert.match(execFileSync(program!, rest, { encoding: "utf8" }), /kept/);

        await stopLocalCluster({ home });
        await waitFor("the kernel to release everything", () => assert.deepEqual(hostState(), before) === undefined);
    });
});
