// Creates a namespace, the Secret of a backup store and an etcd cluster that uses both, with an explicit provider.
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "etcd-cluster";

const config = new pulumi.Config();

// If your program also creates the Kubernetes cluster, pass its `kubeconfig` output here.
const provider = new k8s.Provider("kubernetes", { context: config.require("context") });

const namespace = new k8s.core.v1.Namespace("etcd", { metadata: { name: config.get("namespace") } }, { provider });

// If your program also creates the bucket, use the output with its name here.
const bucket = pulumi.output(config.require("bucket"));

const keys = new k8s.core.v1.Secret(
    "backup-keys",
    {
        metadata: { namespace: namespace.metadata.name },
        stringData: {
            "access-key-id": config.requireSecret("accessKeyId"),
            "secret-access-key": config.requireSecret("secretAccessKey"),
        },
    },
    { provider },
);

const etcd = new EtcdCluster(
    "etcd",
    {
        namespace: namespace.metadata.name,
        replicas: config.getNumber("replicas"),
        // Unknown in the first preview, so it is validated during `pulumi up`.
        commonLabels: { "example.org/namespace-uid": namespace.metadata.uid },
        clients: { orders: { access: [{ prefix: pulumi.interpolate`/${namespace.metadata.name}/orders/` }] } },
        backup: {
            schedule: "0 * * * *",
            s3: { bucket, secret: keys.metadata.name, region: config.get("region"), endpoint: config.get("endpoint") },
        },
    },
    { providers: [provider] },
);

export const endpoint = etcd.endpoint;
export const backups = etcd.backups;
