/** The control plane: etcd, the API server, the controllers, the scheduler. */
import * as fs from "fs";
import * as path from "path";

import { collect } from "../../support/run";
import { waitFor } from "../../support/wait";
import { startDaemon, type Context } from "./daemons";
import { NODE_ADDRESS, SERVICE_SUBNET } from "./network";
import { kubeconfigOf } from "./pki";

/** As on GKE, a pod with a system priority class needs a ResourceQuota for that class in its namespace. */
const ADMISSION = {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "AdmissionConfiguration",
    plugins: [
        {
            name: "ResourceQuota",
            configuration: {
                apiVersion: "apiserver.config.k8s.io/v1",
                kind: "ResourceQuotaConfiguration",
                limitedResources: [
                    {
                        resource: "pods",
                        matchScopes: [
                            {
                                scopeName: "PriorityClass",
                                operator: "In",
                                values: ["system-node-critical", "system-cluster-critical"],
                            },
                        ],
                    },
                ],
            },
        },
    ],
};

export async function startControlPlane(context: Context): Promise<void> {
    const { home } = context;
    const pki = (file: string) => path.join(home, "pki", file);
    // Port 2379 stays free for `kubectl port-forward` in `npm run shell`.
    const etcd = "http://127.0.0.1:22379";
    // This is a development cluster, so it may lose its last writes if the machine crashes.
    const store = ["--data-dir", path.join(home, "etcd"), "--unsafe-no-fsync"];
    startDaemon(context, "etcd", [...store, "--listen-client-urls", etcd, "--advertise-client-urls", etcd]);
    const admission = path.join(home, "admission.json");
    fs.writeFileSync(admission, JSON.stringify(ADMISSION));
    startDaemon(context, "kube-apiserver", [
        `--etcd-servers=${etcd}`,
        `--advertise-address=${NODE_ADDRESS}`,
        `--service-cluster-ip-range=${SERVICE_SUBNET}`,
        `--tls-cert-file=${pki("apiserver.crt")}`,
        `--tls-private-key-file=${pki("apiserver.key")}`,
        `--client-ca-file=${pki("ca.crt")}`,
        `--kubelet-client-certificate=${pki("kubelet-client.crt")}`,
        `--kubelet-client-key=${pki("kubelet-client.key")}`,
        "--kubelet-preferred-address-types=InternalIP",
        `--token-auth-file=${pki("tokens.csv")}`,
        "--service-account-issuer=https://kubernetes.default.svc",
        `--service-account-key-file=${pki("service-account.pub")}`,
        `--service-account-signing-key-file=${pki("service-account.key")}`,
        "--authorization-mode=Node,RBAC",
        "--enable-admission-plugins=NodeRestriction",
        `--admission-control-config-file=${admission}`,
        "--allow-privileged",
    ]);
    linkKubectl(context);
    await waitFor("the API server", () => isUp(context), {
        limit: 600,
        report: () => `The logs are in ${path.join(home, "log")}`,
    });
    // These exit if the API server is not up yet.
    startDaemon(context, "kube-controller-manager", [
        `--kubeconfig=${kubeconfigOf(home, "controller-manager")}`,
        `--service-account-private-key-file=${pki("service-account.key")}`,
        `--root-ca-file=${pki("ca.crt")}`,
        "--use-service-account-credentials",
        "--leader-elect=false",
    ]);
    startDaemon(context, "kube-scheduler", [`--kubeconfig=${kubeconfigOf(home, "scheduler")}`, "--leader-elect=false"]);
}

/** A later status check knows only the cluster's directory, so it needs kubectl there. */
function linkKubectl({ home, tools }: Context): void {
    const link = path.join(home, "bin/kubectl");
    fs.mkdirSync(path.dirname(link), { recursive: true });
    fs.rmSync(link, { force: true });
    fs.symlinkSync(tools.kubectl!, link);
}

async function isUp({ home, tools, sandbox }: Context): Promise<boolean> {
    const argv = [
        ...sandbox.enter,
        tools.kubectl!,
        "--kubeconfig",
        path.join(home, "kubeconfig"),
        "get",
        "--raw",
        "/readyz",
    ];
    return (await collect(argv, { timeout: 10_000 })).stdout === "ok";
}
