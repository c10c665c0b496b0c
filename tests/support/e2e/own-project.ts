// A project of `etcd-cluster init` with a program of the test's own. It shares the packages that the tier has installed.
import * as fs from "fs";
import * as path from "path";

import { exits } from "./cli";
import { EtcdStack } from "./stack";

export const installedProject = () => path.join(process.env.TEST_INITIALIZED!, "tarball");
export const emptyDirectory = () => fs.mkdtempSync(path.join(process.env.TEST_WORK!, "team-"));

const IMPORTS = `import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import * as fs from "fs";
import { EtcdCluster, etcdStack } from "etcd-cluster";
`;

/** The program can use the constants `namespace` and `kubeconfig`, which holds the content of the deployer's. */
export function writeProgram(stack: EtcdStack, body: string): void {
    const constants = `const namespace = "${stack.namespace}";
const kubeconfig = fs.readFileSync("${stack.kubeconfig}", "utf8");
`;
    fs.writeFileSync(path.join(stack.project!, "index.ts"), IMPORTS + constants + body);
}

/** An empty stack without config. The project is named "tarball". */
export async function createOwnStack(): Promise<EtcdStack> {
    const project = emptyDirectory();
    fs.cpSync(installedProject(), project, { recursive: true, filter: (file) => !file.endsWith("node_modules") });
    fs.symlinkSync(path.join(installedProject(), "node_modules"), path.join(project, "node_modules"));
    const stack = await EtcdStack.inProject(project);
    await exits(0, stack, "pulumi stack init test");
    return stack;
}

/** The environment's kubeconfig then leads nowhere, so only the stack knows the cluster. */
export function withoutKubeconfig(stack: EtcdStack): EtcdStack {
    const file = path.join(stack.project!, "elsewhere");
    const elsewhere = {
        "current-context": "elsewhere",
        contexts: [{ name: "elsewhere", context: { cluster: "elsewhere" } }],
        clusters: [{ name: "elsewhere", cluster: { server: "http://127.0.0.1:1" } }],
    };
    fs.writeFileSync(file, JSON.stringify(elsewhere));
    return stack.withEnvironment({ KUBECONFIG: file });
}

/** The command after "Next:". */
export const nextStep = (text: string): string => /Next: +(.*)/.exec(text)![1]!;

export async function recorded(stack: EtcdStack, name: string) {
    const { resources = [] } = JSON.parse(await stack.exported()).deployment;
    return resources.find(({ urn }: { urn: string }) => urn.endsWith(`::${name}`));
}
