// Migrates a cluster laid out like the Bitnami chart's to a new stack, with the commands in docs/migration.md.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { kubectlWith } from "../../support/e2e/kubectl";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typedIn } from "../../support/runbook";
import { login, readPrefix, Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const DOCUMENT = "docs/migration.md";
const ROOT = "password-of-the-chart";
/** Few enough to fit in one transaction. */
const KEYS = 100;

/** The chart's names, URLs, data directory and environment, with etcd's own image and a shell from busybox. */
function chart(namespace: string): object[] {
    const labels = { "app.kubernetes.io/name": "etcd" };
    const domain = `etcd-headless.${namespace}.svc.cluster.local`;
    const members = [0, 1, 2].map((ordinal) => `etcd-${ordinal}=http://etcd-${ordinal}.${domain}:2380`).join();
    const run = `exec etcd --name="$MY_POD_NAME" --data-dir=/bitnami/etcd/data --initial-cluster=${members} --initial-cluster-token=etcd-cluster-k8s \
--initial-advertise-peer-urls="http://$MY_POD_NAME.${domain}:2380" --listen-peer-urls=http://0.0.0.0:2380 \
--advertise-client-urls="http://$MY_POD_NAME.${domain}:2379" --listen-client-urls=http://0.0.0.0:2379`;
    const securityContext = {
        allowPrivilegeEscalation: false,
        capabilities: { drop: ["ALL"] },
        runAsNonRoot: true,
        runAsUser: 1001,
        seccompProfile: { type: "RuntimeDefault" },
    };
    const shell = { name: "shell", mountPath: "/bin" };
    return [
        {
            apiVersion: "v1",
            kind: "Service",
            metadata: { name: "etcd-headless", namespace },
            spec: {
                clusterIP: "None",
                publishNotReadyAddresses: true,
                selector: labels,
                ports: [{ name: "client", port: 2379 }],
            },
        },
        {
            apiVersion: "apps/v1",
            kind: "StatefulSet",
            metadata: { name: "etcd", namespace },
            spec: {
                replicas: 3,
                serviceName: "etcd-headless",
                podManagementPolicy: "Parallel",
                selector: { matchLabels: labels },
                template: {
                    metadata: { labels },
                    spec: {
                        initContainers: [
                            {
                                name: "shell",
                                image: "docker.io/library/busybox:1.37.0-musl",
                                command: [
                                    "/bin/busybox",
                                    "sh",
                                    "-c",
                                    "cp /bin/busybox /to/ && /to/busybox --install /to",
                                ],
                                volumeMounts: [{ ...shell, mountPath: "/to" }],
                                securityContext,
                            },
                        ],
                        containers: [
                            {
                                name: "etcd",
                                image: "gcr.io/etcd-development/etcd:v3.6.16",
                                command: ["/bin/busybox", "sh", "-c", run],
                                env: [
                                    { name: "MY_POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
                                    { name: "ETCD_ROOT_PASSWORD", value: ROOT },
                                    { name: "PATH", value: "/usr/local/bin:/bin" },
                                ],
                                // Without a request, the members starve on a busy node and cannot answer a login in time.
                                resources: { requests: { cpu: "100m" } },
                                volumeMounts: [shell, { name: "data", mountPath: "/bitnami/etcd" }],
                                securityContext,
                            },
                        ],
                        volumes: ["shell", "data"].map((name) => ({ name, emptyDir: {} })),
                    },
                },
            },
        },
    ];
}

/** Runs commands in one of the chart's pods once the cluster is healthy. */
async function inside(stack: EtcdStack, ...commands: string[]): Promise<void> {
    const exec = ["exec", "etcd-0", "-c", "etcd", "--", "sh", "-euc"];
    await waitFor("the chart's cluster to serve", () => stack.kubectl(...exec, "etcdctl endpoint health --cluster"));
    await stack.kubectl(...exec, commands.join("\n"));
}

// A transaction with no comparison, a put for every key, and no failure branch.
const FILLED = `{ echo; for n in $(seq ${KEYS}); do echo "put /orders/$n paid"; done; echo; echo; } | etcdctl txn >/dev/null`;

/** Creates the chart's root user and an application's user, and enables auth. */
const CLOSED = [
    `etcdctl user add root:${ROOT}`,
    "etcdctl user grant-role root root",
    "etcdctl role add orders",
    "etcdctl role grant-permission orders --prefix=true readwrite /orders/",
    "etcdctl user add orders:password-of-orders",
    "etcdctl user grant-role orders orders",
    "etcdctl auth enable",
];

/**
 * Runs `work` with the chart's cluster and some keys in a new stack's namespace. `type` runs commands in the user's
 * shell.
 */
async function withChart(
    setUp: string[],
    work: (stack: EtcdStack, type: (block: string) => Promise<string>) => Promise<void>,
): Promise<void> {
    await EtcdStack.with({ replicas: 3 }, async (stack) => {
        const items = chart(stack.namespace);
        await kubectlWith(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "apply", "-f", "-");
        await inside(stack, FILLED, ...setUp);
        const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "bitnami-"));
        await work(stack, (block) => typedIn(directory, stack, `OLD=${stack.namespace}\n`, block));
    });
}

/** The stack's members join the chart's cluster and the chart's members leave, while clients write. */
async function migrateLive(stack: EtcdStack, type: (block: string) => Promise<string>, password?: string) {
    const theirs = [0, 1, 2].map((i) => `http://etcd-${i}.etcd-headless.${stack.namespace}.svc.cluster.local:2379`);
    const before = new Writer(() => theirs, password);
    const [join, leave] = runbook("Migrate without downtime", DOCUMENT) as [string, string];
    // A cluster without auth has no root password to copy.
    await type(password ? join : join.replace(/^kubectl .* rootPassword\n/m, ""));
    const view = await EtcdView.of(stack);
    const after = new Writer(() => view.endpoints, password, "after/");
    await before.stop();
    await type(leave);
    await after.stop();
    await view.complete(3);
    for (const writer of [before, after]) {
        assert.ok(writer.acknowledged.size > 20);
        assert.deepEqual(await writer.lost(view.endpoint, view.password), []);
        const gap = (writer.longestGap / 1000).toFixed(1);
        console.log(`      ${writer.acknowledged.size} writes, longest write gap ${gap} s`);
    }
    return view;
}

describe("a cluster from the Bitnami chart", function () {
    this.timeout(1_800_000);

    it("migrates with a snapshot, and keeps its keys and users", () =>
        withChart(CLOSED, async (stack, type) => {
            const blocks = runbook("Migrate with a snapshot", DOCUMENT);
            assert.equal(blocks.length, 3);
            for (const block of blocks.slice(0, 2)) {
                const begun = performance.now();
                await type(block);
                console.log(`      ${Math.round((performance.now() - begun) / 1000)} s`);
            }
            const view = await EtcdView.of(stack);
            await view.complete(3);
            const orders = await login(view.endpoint, "password-of-orders", undefined, "orders");
            assert.equal((await readPrefix(view.endpoint, "/orders/", orders)).size, KEYS);
            await assert.rejects(login(view.endpoint, ROOT), /authentication failed/);
            await type(blocks[2]!);
            await view.complete(3);
        }));

    it("migrates without downtime, and keeps its keys and users", () =>
        withChart(CLOSED, async (stack, type) => {
            const view = await migrateLive(stack, type, ROOT);
            const orders = await login(view.endpoint, "password-of-orders", undefined, "orders");
            assert.equal((await readPrefix(view.endpoint, "/orders/", orders)).size, KEYS);
        }));

    it("migrates without downtime when it has no auth, and auth is enabled last", () =>
        withChart([], async (stack, type) => {
            const view = await migrateLive(stack, type);
            await assert.rejects(readPrefix(view.endpoint, "/orders/"), /user name is empty/);
            const root = await login(view.endpoint, view.password);
            assert.equal((await readPrefix(view.endpoint, "/orders/", root)).size, KEYS);
        }));
});
