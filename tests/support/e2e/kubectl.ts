// Runs kubectl only on the test cluster that TEST_KUBECONFIG names, never on the user's current context.
import { execFile, spawn } from "child_process";
import { promisify } from "util";

import { feed } from "../../../tools/support/run";

const run = promisify(execFile);

export function kubectl(...args: string[]): Promise<string> {
    return kubectlWith("", ...args);
}

/** Runs kubectl with `input` on its standard input. */
export async function kubectlWith(input: string | Buffer, ...args: string[]): Promise<string> {
    // kubectl exits too soon to need garbage collection.
    const env = { ...process.env, GOGC: "off", GOMEMLIMIT: "256MiB" };
    const command = run("kubectl", [...onTestCluster(), ...args], { env, maxBuffer: 1 << 28 });
    feed(command.child, input);
    return (await command).stdout.trim();
}

/**
 * Follows the log of a pod's etcd container, because deleting the pod deletes its log. Resolves after the first output,
 * to a function that waits for the container to exit and returns the whole log.
 */
export async function follow(namespace: string, pod: string): Promise<() => Promise<string>> {
    const argv = [...onTestCluster(), "--namespace", namespace, "logs", "--follow", pod, "--container", "etcd"];
    const child = spawn("kubectl", argv, { stdio: ["ignore", "pipe", "inherit"] });
    let text = "";
    child.stdout.on("data", (data: Buffer) => (text += data));
    const ended = new Promise<void>((resolve) => child.once("close", resolve));
    await Promise.race([ended, new Promise((resolve) => child.stdout.once("data", resolve))]);
    return () => ended.then(() => text);
}

const onTestCluster = () => ["--kubeconfig", testKubeconfig()];

export function testKubeconfig(): string {
    const kubeconfig = process.env.TEST_KUBECONFIG;
    if (!kubeconfig) {
        throw new Error("TEST_KUBECONFIG must name the kubeconfig of a cluster for tests: run `npm test -- cluster`");
    }
    return kubeconfig;
}
