// A real S3 server in its own namespace of the test cluster. Its bucket outlasts the stacks that store backups in it.
import { randomBytes } from "crypto";

import type { EtcdBackup } from "../../components";
import { must } from "../../tools/support/run";
import { VERSITYGW } from "../../tools/toolchain/pins";
import { kubectl, kubectlWith } from "./e2e/kubectl";
import { waitFor } from "./shell/wait";

const PORT = 7070;
const READ_ONLY_PORT = 7071;
const BUCKET = "backups";
const SECRET = "etcd-store";
const BUSYBOX = "docker.io/library/busybox:1.37.0-musl";

export class Bucket {
    readonly keys = { id: randomBytes(8).toString("hex"), secret: randomBytes(16).toString("hex") };
    private readonly namespace = `store-${randomBytes(4).toString("hex")}`;

    /** Runs `work` with a new bucket, and removes the bucket afterwards. */
    static async with(work: (bucket: Bucket) => Promise<void>): Promise<void> {
        const bucket = new Bucket();
        try {
            await bucket.start();
            await work(bucket);
        } finally {
            await bucket.remove();
        }
    }

    /** The `backup` setting for this bucket. Its schedule is so rare that only tests trigger backups. */
    get backup(): EtcdBackup {
        const endpoint = `http://store.${this.namespace}.svc:${PORT}`;
        return { schedule: "0 0 1 1 *", s3: { bucket: BUCKET, secret: SECRET, endpoint, prefix: "etcd" } };
    }

    /** Creates the Secret with the access keys in the given namespace. */
    async giveKeysTo(namespace: string): Promise<void> {
        const { id, secret } = this.keys;
        const stringData = { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret };
        const object = { apiVersion: "v1", kind: "Secret", metadata: { name: SECRET }, stringData };
        await kubectlWith(JSON.stringify(object), "--namespace", namespace, "apply", "-f", "-");
    }

    /** Sends all requests to a second server on the same files, which is read-only. */
    refuseWrites(): Promise<void> {
        return this.routeTo(READ_ONLY_PORT);
    }

    acceptWrites(): Promise<void> {
        return this.routeTo(PORT);
    }

    private async routeTo(targetPort: number): Promise<void> {
        const patch = JSON.stringify({ spec: { ports: [{ port: PORT, targetPort }] } });
        await kubectl("--namespace", this.namespace, "patch", "service", "store", "--patch", patch);
    }

    /** Runs rclone on this machine, with the server as the remote `store`. */
    rclone(...args: string[]): Promise<string> {
        const env = {
            PATH: process.env.PATH,
            RCLONE_CONFIG_STORE_TYPE: "s3",
            RCLONE_CONFIG_STORE_PROVIDER: "Other",
            RCLONE_CONFIG_STORE_ENDPOINT: `http://store.${this.namespace}.svc.cluster.local:${PORT}`,
            RCLONE_CONFIG_STORE_ACCESS_KEY_ID: this.keys.id,
            RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY: this.keys.secret,
        };
        return must(["rclone", "--config=", "--ignore-checksum", "--s3-no-check-bucket", ...args], { env });
    }

    async remove(): Promise<void> {
        await kubectl("delete", "namespace", this.namespace, "--ignore-not-found", "--wait=false");
    }

    async start(): Promise<void> {
        await kubectl("create", "namespace", this.namespace);
        const labels = { app: "store" };
        const { id, secret } = this.keys;
        const volumeMounts = [{ name: "data", mountPath: "/data" }];
        const server = (name: string, port: number, ...flags: string[]) => ({
            name,
            image: `ghcr.io/versity/versitygw:v${VERSITYGW}`,
            command: ["/usr/local/bin/versitygw", "--port", `:${port}`, "--quiet", ...flags, "posix"],
            args: ["--sidecar", "/data/sidecar", "/data/buckets"],
            env: [
                { name: "ROOT_ACCESS_KEY", value: id },
                { name: "ROOT_SECRET_KEY", value: secret },
            ],
            readinessProbe: { tcpSocket: { port }, periodSeconds: 1 },
            volumeMounts,
        });
        const items = [
            {
                apiVersion: "v1",
                kind: "Service",
                metadata: { name: "store" },
                spec: { selector: labels, ports: [{ port: PORT }] },
            },
            {
                apiVersion: "v1",
                kind: "Pod",
                metadata: { name: "store", labels },
                spec: {
                    terminationGracePeriodSeconds: 1,
                    // This server treats each directory as a bucket.
                    initContainers: [
                        {
                            name: "bucket",
                            image: BUSYBOX,
                            command: ["/bin/mkdir", "-p", `/data/buckets/${BUCKET}`, "/data/sidecar"],
                            volumeMounts,
                        },
                    ],
                    containers: [server("server", PORT), server("read-only", READ_ONLY_PORT, "--readonly")],
                    volumes: [{ name: "data", emptyDir: {} }],
                },
            },
        ];
        const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
        // A new namespace gets its default service account only after a moment.
        const apply = () => kubectlWith(list, "--namespace", this.namespace, "apply", "-f", "-");
        await waitFor("the store's pod", apply, { limit: 300, interval: 1000 });
        await kubectl("--namespace", this.namespace, "wait", "--for=condition=Ready", "--timeout=300s", "pod/store");
    }
}
