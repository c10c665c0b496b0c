/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// The URLs that the component outputs.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { registerCluster } from "../../support/unit/component";
import { valueOf, type Answers } from "../../support/unit/mocks";

const SERVICE = "kubernetes:core/v1:Service";

const RANGES = { loadBalancerSourceRanges: ["10.0.0.0/8"] };

describe("the endpoint outputs", () => {
    it("include the URLs inside the Kubernetes cluster", async () => {
        const [cluster] = await registerCluster({
            replicas: 2,
            name: "db",
            namespace: "data",
            clusterDomain: "k8s.example",
        });
        assert.equal(await valueOf(cluster.endpoint), "https://db-client.data.svc.k8s.example:2379");
        assert.deepEqual(await valueOf(cluster.endpoints), [
            "https://db-0.db.data.svc.k8s.example:2379",
            "https://db-1.db.data.svc.k8s.example:2379",
        ]);
        assert.equal(await valueOf(cluster.externalEndpoint), undefined);
        assert.equal(await valueOf(cluster.rootPasswordSecret), "db-root-password");
        assert.equal(await valueOf(cluster.statefulSet), "db");
        assert.equal(await valueOf(cluster.namespace), "data");
    });

    const nodePort = { [SERVICE]: { spec: { ports: [{ nodePort: 31000 }] } } };
    const withLoadBalancer = (ingress: object) => ({ [SERVICE]: { status: { loadBalancer: { ingress: [ingress] } } } });
    const externalCases: [what: string, args: EtcdClusterArgs, answers: Answers, expected: string | undefined][] = [
        ["the node port alone", { clientServiceType: "NodePort" }, nodePort, "31000"],
        [
            "a NodePort URL",
            { clientServiceType: "NodePort", externalHost: "n.example" },
            nodePort,
            "https://n.example:31000",
        ],
        [
            "an IPv6 URL",
            { clientServiceType: "NodePort", externalHost: "2001:db8::1" },
            nodePort,
            "https://[2001:db8::1]:31000",
        ],
        [
            "the load balancer's host name",
            { clientServiceType: "LoadBalancer", ...RANGES },
            withLoadBalancer({ hostname: "lb" }),
            "https://lb:2379",
        ],
        [
            "the load balancer's IP address",
            { clientServiceType: "LoadBalancer", ...RANGES },
            withLoadBalancer({ ip: "192.0.2.1" }),
            "https://192.0.2.1:2379",
        ],
        ["nothing before a load balancer exists", { clientServiceType: "LoadBalancer", ...RANGES }, {}, undefined],
    ];
    for (const [what, args, answers, expected] of externalCases) {
        it(`give external clients ${what}`, async () => {
            const [cluster] = await registerCluster(args, answers);
            assert.equal(await valueOf(cluster.externalEndpoint), expected);
        });
    }

    it("include each member's external URL, and the certificate covers future members too", async () => {
        const host = "etcd-%d.example.org";
        const urlsOf = async (args: EtcdClusterArgs, answers: Answers = {}) =>
            valueOf((await registerCluster({ replicas: 3, ...args }, answers))[0].externalEndpoints);
        assert.deepEqual(await urlsOf({}), []);
        assert.deepEqual(await urlsOf({ memberServices: { type: "ClusterIP", host } }), []);
        const names = [0, 1, 2].map((ordinal) => `https://etcd-${ordinal}.example.org`);
        const port = (nodePort: number) => ({ spec: { ports: [{ nodePort }] } });
        // The mock answers by type, so every Service gets the same port.
        assert.deepEqual(
            await urlsOf({ memberServices: { type: "NodePort", host } }, { [SERVICE]: port(31000) }),
            names.map((name) => `${name}:31000`),
        );
        const balancer = { [SERVICE]: { status: { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } } } };
        const urls = await urlsOf(
            { memberServices: { type: "LoadBalancer" }, ...RANGES, externalHost: "10.1.2.3" },
            balancer,
        );
        assert.deepEqual(urls, Array(3).fill("https://192.0.2.1:2379"));
        const [, registered] = await registerCluster({
            memberServices: { type: "LoadBalancer", host },
            ...RANGES,
            externalHost: "10.1.2.3",
        });
        const { dnsNames, ipAddresses } = registered.find(({ type }) => type.endsWith("CertRequest"))!.inputs as any;
        assert.ok(dnsNames.includes("etcd-0.example.org") && dnsNames.includes("etcd-8.example.org"));
        assert.ok(ipAddresses.includes("10.1.2.3"));
    });
});
