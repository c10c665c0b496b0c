/** Starts a node: container runtime, kubelet and kube-proxy. The first node also runs the DNS and the volume driver. */
import * as fs from "fs";
import * as path from "path";

import { must } from "../../support/run";
import { waitFor } from "../../support/wait";
import { nodeGroupOf } from "./cgroups";
import { startDaemon, type Context } from "./daemons";
import {
    CLUSTER_DOMAIN,
    CLUSTER_SUBNET,
    DNS_SERVICE,
    DEFAULT_ROUTE,
    NODE_ADDRESS,
    NODE_PREFIX,
    nodesOf,
    type Node,
} from "./network";
import { kubeconfigOf } from "./pki";
import { PROVISIONER } from "./addons";
import { startDns } from "./dns";
import { IMAGES, PAUSE } from "./images";

/** The runtime's state directory inside the sandbox. It contains the socket. */
const runtimeOf = (node: Node) => `/run/containerd-${node.name}`;
export const socketOf = (node: Node) => `${runtimeOf(node)}/containerd.sock`;

/** The directory that holds a node's data. */
export const directoryOf = (home: string, node: Node) => path.join(home, node.name);

/** Sets up the network of an additional node. */
export async function createNetwork({ sandbox }: Context, node: Node, count: number): Promise<void> {
    if (!node.own) {
        return;
    }
    const others = nodesOf(count).filter(({ name }) => name !== node.name);
    const routes = others.map(({ podSubnet, address }) => `${podSubnet} ${address}`);
    const script = path.join(__dirname, "node-network.sh");
    await must([
        ...[
            ...sandbox.inside,
            "/bin/sh",
            script,
            node.name,
            `${node.address}/${NODE_PREFIX}`,
            node.podSubnet,
            NODE_ADDRESS,
        ],
        ...routes,
    ]);
}

export async function startRuntime(context: Context, node: Node): Promise<void> {
    const { home, tools, sandbox } = context;
    const cni = path.join(directoryOf(home, node), "cni");
    fs.mkdirSync(cni, { recursive: true });
    fs.writeFileSync(path.join(cni, "10-bridge.conflist"), JSON.stringify(podNetwork(node), undefined, 2));
    const config = write(home, node, "containerd.toml", containerdConfig(home, node, path.dirname(tools.bridge!)));
    const directories = [tools.runc!, tools["containerd-shim-runc-v2"]!].map((file) => path.dirname(file));
    startDaemon(
        context,
        "containerd",
        ["--config", config],
        { PATH: [...directories, process.env.PATH].join(":") },
        node,
    );
    const socket = `/proc/${sandbox.pid}/root${socketOf(node)}`;
    await waitFor("containerd", async () => fs.existsSync(socket), {
        limit: 600,
        report: () => `The logs are in ${path.join(home, "log")}`,
    });
}

export function startAgents(context: Context, node: Node): void {
    const { home } = context;
    const directory = directoryOf(home, node);
    const kubelet = write(home, node, "kubelet.yaml", JSON.stringify(kubeletConfig(context, node), undefined, 2));
    startDaemon(
        context,
        "kubelet",
        [
            `--config=${kubelet}`,
            `--kubeconfig=${kubeconfigOf(home, node.name)}`,
            `--hostname-override=${node.name}`,
            `--node-ip=${node.address}`,
            `--root-dir=${path.join(directory, "kubelet")}`,
            `--cert-dir=${path.join(directory, "kubelet/pki")}`,
        ],
        {},
        node,
    );
    const proxy = write(home, node, "kube-proxy.yaml", JSON.stringify(proxyConfig(home, node), undefined, 2));
    startDaemon(context, "kube-proxy", [`--config=${proxy}`], {}, node);
}

export function startServices(context: Context): void {
    const { home, tools } = context;
    startDns(context);
    const volumes = path.join(home, "volumes");
    fs.mkdirSync(volumes, { recursive: true, mode: 0o755 });
    const directories = [tools["mkfs.xfs"]!, tools.losetup!].map((file) => path.dirname(file));
    startDaemon(context, "volume-driver", [PROVISIONER, volumes, kubeconfigOf(home, "provisioner")], {
        PATH: [...directories, process.env.PATH].join(":"),
    });
}

function write(home: string, node: Node, name: string, text: string): string {
    const file = path.join(directoryOf(home, node), name);
    fs.writeFileSync(file, text);
    return file;
}

function podNetwork(node: Node): object {
    const ipam = {
        type: "host-local",
        dataDir: path.join("/run/cni", node.name),
        ranges: [[{ subnet: node.podSubnet }]],
        routes: [{ dst: DEFAULT_ROUTE }],
    };
    return {
        cniVersion: "0.4.0",
        name: "pods",
        plugins: [
            { type: "bridge", bridge: "cni0", isGateway: true, ipMasq: false, hairpinMode: true, ipam },
            { type: "portmap", capabilities: { portMappings: true } },
        ],
    };
}

/** `restrict_oom_score_adj`: without CAP_SYS_RESOURCE the kernel rejects the pods' OOM scores, and runc fails. */
function containerdConfig(home: string, node: Node, plugins: string): string {
    const directory = directoryOf(home, node);
    return `version = 2
root = ${JSON.stringify(path.join(directory, "containerd"))}
state = "${runtimeOf(node)}"
[grpc]
  address = "${socketOf(node)}"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${IMAGES[PAUSE]!.name}"
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = ${JSON.stringify(plugins)}
    conf_dir = ${JSON.stringify(path.join(directory, "cni"))}
`;
}

function kubeletConfig({ home }: Context, node: Node): object {
    return {
        apiVersion: "kubelet.config.k8s.io/v1beta1",
        kind: "KubeletConfiguration",
        authentication: {
            anonymous: { enabled: false },
            webhook: { enabled: true },
            x509: { clientCAFile: path.join(home, "pki/ca.crt") },
        },
        authorization: { mode: "Webhook" },
        cgroupDriver: "cgroupfs",
        cgroupRoot: nodeGroupOf(home, node.name),
        enforceNodeAllocatable: [],
        failSwapOn: false,
        failCgroupV1: false,
        clusterDNS: [DNS_SERVICE],
        clusterDomain: CLUSTER_DOMAIN,
        containerRuntimeEndpoint: `unix://${socketOf(node)}`,
        resolvConf: path.join(home, "resolv.conf"),
        // By default a changed Secret takes a minute to reach a pod, and a crash loop backs off for minutes. That is
        // too slow for a development cluster.
        syncFrequency: "10s",
        featureGates: { KubeletCrashLoopBackOffMax: true },
        crashLoopBackOff: { maxContainerRestartPeriod: "3s" },
        podLogsDir: path.join(home, "log/pods", node.name),
        volumePluginDir: path.join(directoryOf(home, node), "kubelet/volume-plugins"),
        // The disk belongs to the user, so do not evict pods when it fills up. Do not collect images either: they
        // cannot be pulled again.
        evictionHard: {},
        imageGCHighThresholdPercent: 100,
        oomScoreAdj: 0,
    };
}

function proxyConfig(home: string, node: Node): object {
    return {
        apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
        kind: "KubeProxyConfiguration",
        clientConnection: { kubeconfig: kubeconfigOf(home, "proxy") },
        mode: "nftables",
        clusterCIDR: CLUSTER_SUBNET,
        hostnameOverride: node.name,
        conntrack: { maxPerCore: 0 },
    };
}
