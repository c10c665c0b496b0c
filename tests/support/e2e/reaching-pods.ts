// Pods for connectivity tests. Each has a fixed name, listens on one port, and connects to the targets that a test
// gives.
import { kubectl, kubectlWith } from "./kubectl";

/** The port on which these pods listen. */
export const OPEN_PORT = 8080;

const BUSYBOX = "/bin/busybox";

/** Creates one pod in each namespace, and waits until all are Ready. */
export async function makeReachingPods(namespaces: string[]): Promise<void> {
    const items = namespaces.map((namespace) => ({
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "reaching", namespace },
        spec: {
            terminationGracePeriodSeconds: 1,
            automountServiceAccountToken: false,
            securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: "RuntimeDefault" } },
            containers: [
                {
                    name: "main",
                    image: "docker.io/library/busybox:1.37.0-musl",
                    command: [BUSYBOX, "nc", "-ll", "-p", String(OPEN_PORT), "-e", BUSYBOX, "true"],
                    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
                },
            ],
        },
    }));
    await kubectlWith(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "apply", "-f", "-");
    for (const namespace of namespaces) {
        const wait = ["wait", "--for=condition=Ready", "--timeout=120s", "pod/reaching"];
        await kubectl("--namespace", namespace, ...wait);
    }
}

/** A pod, and the path of busybox in its container. */
export interface Source {
    namespace: string;
    pod: string;
    busybox: string;
}

export const reachingPod = (namespace: string): Source => ({ namespace, pod: "reaching", busybox: BUSYBOX });

/** The "HOST PORT" targets that the pod can connect to, in order. An unresolvable host counts as unreachable. */
export async function reached({ namespace, pod, busybox }: Source, targets: string[]): Promise<string[]> {
    const script = `b=$1; shift
for target; do ( $b nc -w 2 $target -e $b true </dev/null >/dev/null 2>&1 && echo "$target" ) & done; wait`;
    const exec = ["exec", pod, "--", busybox, "sh", "-c", script, "sh", busybox, ...targets];
    const out = await kubectl("--namespace", namespace, ...exec);
    const found = out.split("\n");
    return targets.filter((target) => found.includes(target));
}
