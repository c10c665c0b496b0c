// The two systems under comparison: this program's members, and a StatefulSet that runs etcd directly with its default
// flags and the same certificates, volumes and images. They take turns under the same names, so that nothing else differs.
import { AppsV1Api, KubeConfig } from "@kubernetes/client-node";

import { loseDiskOf } from "../../support/e2e/disks";
import { kubectlWith } from "../../support/e2e/kubectl";
import type { EtcdStack } from "../../support/e2e/stack";
import { call, login } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";

/* eslint-disable @typescript-eslint/no-explicit-any -- objects as kubectl prints them */

/** The fields of a live object that are needed to recreate it. */
function template({ apiVersion, kind, metadata, spec }: any): any {
    const { name, namespace, labels } = metadata;
    return { apiVersion, kind, metadata: { name, namespace, labels }, spec };
}

export class Systems {
    private constructor(
        private readonly stack: EtcdStack,
        private readonly set: any,
        private readonly flags: string[],
        private readonly api: AppsV1Api,
    ) {}

    /** The stack must be up. */
    static async of(stack: EtcdStack): Promise<Systems> {
        const set = template(JSON.parse(await stack.kubectl("get", "statefulset", stack.name, "-o", "json")));
        // Read the flags from the running etcd, so that they cannot drift from the product's.
        const read = "tr '\\0' '\\n' </proc/$(pidof etcd)/cmdline";
        const line = await stack.kubectl("exec", `${stack.name}-0`, "-c", "etcd", "--", "/toolbox/sh", "-c", read);
        const config = new KubeConfig();
        config.loadFromFile(process.env.TEST_KUBECONFIG!);
        return new Systems(stack, set, line.split("\n").slice(1), config.makeApiClient(AppsV1Api));
    }

    /** Recreates this program's cluster with empty volumes. Returns the seconds until all pods are Ready. */
    async ours(): Promise<number> {
        await this.clear();
        return this.create(this.set);
    }

    /** Like {@link ours}, but without scripts or guards, and with only etcd's own readiness endpoint as a probe. */
    async plain(password: string, url: string): Promise<number> {
        await this.clear();
        const set = structuredClone(this.set);
        const [etcd] = set.spec.template.spec.containers;
        const own = `${this.stack.name}-0`;
        const peerUrl = this.flags.find((flag) => flag.startsWith("--initial-advertise-peer-urls="))!.split("=")[1]!;
        const members = [0, 1, 2].map((ordinal) =>
            `${own}=${peerUrl}`.replaceAll(own, `${this.stack.name}-${ordinal}`),
        );
        // A member has restarted etcd since its bootstrap, so it runs with the flags for an existing cluster.
        const flags = this.flags.filter((flag) => !/^--initial-cluster(-state)?=/.test(flag));
        etcd.command = [
            "etcd",
            ...flags.map((flag) => flag.replaceAll(own, "$(POD_NAME)")),
            `--initial-cluster=${members.join()}`,
        ];
        // The program's tuning and checks are part of its overhead. The command line has only addresses and certificates.
        etcd.env = etcd.env.filter(({ name }: { name: string }) => !name.startsWith("ETCD_"));
        for (const key of ["lifecycle", "startupProbe", "livenessProbe"]) {
            delete etcd[key];
        }
        etcd.readinessProbe = { httpGet: { path: "/readyz", port: 2381 }, periodSeconds: 1 };
        const seconds = await this.create(set);
        await waitFor("auth", () => authOn(url, password));
        return seconds;
    }

    /** Deletes a member's disk, and waits until the etcd container of the replacement pod has started. */
    async loseDisk(ordinal: number): Promise<void> {
        const look = ["get", "pod", `${this.stack.name}-${ordinal}`, "--ignore-not-found", "-o"];
        // Plain etcd exits at once on an empty disk, so polling only for a running container could take minutes.
        const starts = ["state.running", "state.terminated", "lastState.terminated"]
            .map((state) => `{.status.containerStatuses[?(@.name=='etcd')].${state}.startedAt}`)
            .join("");
        const fields = `jsonpath={.metadata.uid} ${starts}`;
        const [before] = (await this.stack.kubectl(...look, fields)).split(" ");
        await loseDiskOf(this.stack, ordinal);
        await waitFor(
            "the new pod to start",
            async () => {
                const [uid, since] = (await this.stack.kubectl(...look, fields)).split(" ");
                return uid !== before && Boolean(since);
            },
            { limit: 300, interval: 100 },
        );
    }

    /** Deletes the pods and volumes, and empties the cluster-state ConfigMap. */
    private async clear(): Promise<void> {
        const { stack } = this;
        await stack.kubectl("delete", "statefulset", stack.name, "--cascade=foreground", "--wait=true");
        await stack.kubectl("delete", "pvc", "--all", "--wait=true");
        // In a recreated ConfigMap, or with that annotation, the pods would ask for a confirmation before they bootstrap.
        const patch = JSON.stringify({ data: null, metadata: { annotations: { "etcd-cluster/bootstrapped": null } } });
        await stack.kubectl("patch", "configmap", `${stack.name}-formation`, "--type=merge", `--patch=${patch}`);
        await sleep(3000);
    }

    private async create(set: object): Promise<number> {
        const begun = performance.now();
        await kubectlWith(JSON.stringify(set), "create", "-f", "-");
        await this.ready(3);
        return (performance.now() - begun) / 1000;
    }

    /** Waits until there are exactly that many pods, all Ready. */
    async ready(replicas: number): Promise<void> {
        const { name, namespace } = this.stack;
        await waitFor(
            `${replicas} Ready members`,
            async () => {
                const { status } = await this.api.readNamespacedStatefulSetStatus({ name, namespace });
                return status?.readyReplicas === replicas && status.replicas === replicas;
            },
            { limit: 300, interval: 100 },
        );
    }
}

/** Enables auth through the API, with the same result as the member scripts. */
async function authOn(url: string, password: string): Promise<boolean> {
    await call(url, "auth/user/add", { name: "root", password }).catch(() => undefined);
    await call(url, "auth/role/add", { name: "root" }).catch(() => undefined);
    await call(url, "auth/user/grant", { user: "root", role: "root" }).catch(() => undefined);
    await call(url, "auth/enable", {}).catch(() => undefined);
    return (await login(url, password)) !== "";
}
