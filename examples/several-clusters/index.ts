// Two clusters in one program. They can share a namespace because `name` prefixes each cluster's objects.
import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "etcd-cluster";

const config = new pulumi.Config();
const namespace = config.get("namespace");
const replicas = config.getNumber("replicas");

const clusterOf = (application: string) =>
    new EtcdCluster(application, {
        name: `etcd-${application}`,
        namespace,
        replicas,
        clients: { [application]: { access: [{ prefix: `/${application}/` }] } },
    });

export const orders = clusterOf("orders").endpoint;
export const sessions = clusterOf("sessions").endpoint;
