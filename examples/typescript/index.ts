import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "etcd-cluster";

const config = new pulumi.Config();
const cluster = new EtcdCluster("etcd", {
    namespace: config.get("namespace"),
    replicas: config.getNumber("replicas"),
    clients: { orders: { access: [{ prefix: "/orders/" }] } },
});

export const endpoint = cluster.endpoint;
export const username = cluster.clients.orders.username;
