/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// The objects around the StatefulSet.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { clusterStateConfigMap } from "../../../components/etcd-cluster/resources/members/cluster-state";
import { disruptionBudget } from "../../../components/etcd-cluster/resources/members/disruption-budget";
import { memberAccess } from "../../../components/etcd-cluster/resources/members/rbac";
import { requestConfigMap } from "../../../components/etcd-cluster/resources/members/request";
import { egressPolicy, networkPolicy } from "../../../components/etcd-cluster/resources/network/policies";
import {
    clientService,
    headlessService,
    memberService,
} from "../../../components/etcd-cluster/resources/network/services";
import { rolloutJob } from "../../../components/etcd-cluster/resources/rollout/job";
import { assertSelects, LABELS, podOf, statefulSetOf } from "../../support/unit/manifests";
import { optionsOf } from "../../support/unit/options";

const options = optionsOf({});

describe("the Services", () => {
    it("include a headless one for DNS names and one for clients", () => {
        const headless = headlessService(options) as any;
        assert.equal(headless.metadata.name, "infra-etcd-cluster");
        assert.equal(headless.spec.clusterIP, "None");
        assert.equal(headless.spec.publishNotReadyAddresses, true);
        assert.deepEqual(
            headless.spec.ports.map(({ port }: any) => port),
            [2379, 2380],
        );
        const client = clientService(options) as any;
        // The rollout waits for the pods. The provider waits only for a load balancer's address.
        assert.deepEqual(client.metadata.annotations, {
            "pulumi.com/patchForce": "true",
            "pulumi.com/skipAwait": "true",
        });
        const loadBalancer = clientService(optionsOf({ clientServiceType: "LoadBalancer" })) as any;
        assert.deepEqual(loadBalancer.metadata.annotations, {
            "pulumi.com/patchForce": "true",
            "pulumi.com/waitFor": "jsonpath={.status.loadBalancer.ingress}",
        });
        assert.equal(client.metadata.name, "infra-etcd-cluster-client");
        assert.equal(client.spec.type, "ClusterIP");
        assert.equal(client.spec.publishNotReadyAddresses, undefined);
        assert.deepEqual(client.spec.ports, [{ name: "client", port: 2379, targetPort: "client" }]);
        assert.deepEqual(client.spec.selector, { ...LABELS, "etcd-cluster/member": "true" });
        const nodePort = clientService(optionsOf({ clientServiceType: "NodePort", nodePort: 30001 })) as any;
        assert.equal(nodePort.spec.type, "NodePort");
        assert.equal(nodePort.spec.ports[0].nodePort, 30001);
    });

    it("include one per member with memberServices", () => {
        const memberServices = {
            type: "NodePort",
            annotations: { "external-dns.alpha.kubernetes.io/hostname": "etcd-%d.example.org" },
        } as const;
        const withServices = optionsOf({ memberServices, loadBalancerClass: "a.io/b" });
        const { metadata, spec } = memberService(withServices, 2) as any;
        assert.equal(metadata.name, "infra-etcd-cluster-member-2");
        assert.equal(metadata.annotations["external-dns.alpha.kubernetes.io/hostname"], "etcd-2.example.org");
        assert.deepEqual(spec, {
            type: "NodePort",
            selector: { "k8s-app": "infra-etcd-cluster", "statefulset.kubernetes.io/pod-name": "infra-etcd-cluster-2" },
            ports: [{ name: "client", port: 2379, targetPort: "client" }],
        });
        const withLoadBalancers = optionsOf({ memberServices: { type: "LoadBalancer" }, loadBalancerClass: "a.io/b" });
        const loadBalancer = memberService(withLoadBalancers, 0) as any;
        assert.equal(loadBalancer.spec.loadBalancerClass, "a.io/b");
        // Kubernetes rejects loadBalancerClass on any other Service type.
        assert.equal((clientService(withLoadBalancers) as any).spec.loadBalancerClass, undefined);
    });
});

describe("the members' Role", () => {
    it("grants only the permissions that the scripts need", () => {
        const { account, role, binding } = memberAccess(options) as any;
        assert.deepEqual(role.rules, [
            { apiGroups: ["apps"], resources: ["statefulsets"], resourceNames: ["infra-etcd-cluster"], verbs: ["get"] },
            {
                apiGroups: [""],
                resources: ["configmaps"],
                resourceNames: ["infra-etcd-cluster-recovery", "infra-etcd-cluster-recovery-command"],
                verbs: ["get"],
            },
            {
                apiGroups: [""],
                resources: ["configmaps"],
                resourceNames: ["infra-etcd-cluster-formation"],
                verbs: ["get", "patch"],
            },
            {
                apiGroups: [""],
                resources: ["persistentvolumeclaims"],
                resourceNames: [0, 1, 2, 3, 4, 5, 6, 7, 8].map((ordinal) => `datadir-infra-etcd-cluster-${ordinal}`),
                verbs: ["get"],
            },
        ]);
        assert.equal(binding.roleRef.name, "infra-etcd-cluster");
        assert.deepEqual(binding.subjects, [
            { kind: "ServiceAccount", name: "infra-etcd-cluster", namespace: "default" },
        ]);
        assert.equal(account.metadata.name, podOf().serviceAccountName);
        assert.equal(account.automountServiceAccountToken, false);
    });
});

describe("the NetworkPolicies", () => {
    it("admit members to all ports, the rollout and a restore to the client and metrics ports, and clients from everywhere", () => {
        const { metadata, spec } = networkPolicy(options) as any;
        assert.equal(metadata.name, "infra-etcd-cluster");
        assert.deepEqual(spec.podSelector, { matchLabels: LABELS });
        assertSelects(spec.podSelector.matchLabels, statefulSetOf().spec.template.metadata.labels);
        assert.deepEqual(spec.policyTypes, ["Ingress"]);
        const ports = (rule: any) => rule.ports.map(({ protocol, port }: any) => `${protocol} ${port}`);
        const [members, rollouts, restores, clients, ...more] = spec.ingress;
        assert.deepEqual(members.from, [{ podSelector: spec.podSelector }]);
        assert.deepEqual(ports(members), ["TCP 2379", "TCP 2380", "TCP 2381"]);
        // The rule selects the rollout pod and no member.
        const rollout = rolloutJob(options, "token", { generation: 1 }) as any;
        const [{ podSelector }] = rollouts.from;
        assertSelects(podSelector.matchLabels, rollout.spec.template.metadata.labels);
        assert.throws(() => assertSelects(podSelector.matchLabels, statefulSetOf().spec.template.metadata.labels));
        assert.deepEqual(ports(rollouts), ["TCP 2379", "TCP 2381"]);
        assert.deepEqual(restores.from, [{ podSelector: { matchLabels: { ...LABELS, app: "etcd-backup" } } }]);
        assert.deepEqual(ports(restores), ports(rollouts));
        assert.deepEqual(clients, { ports: [{ protocol: "TCP", port: 2379 }] });
        assert.deepEqual(more, []);
    });

    it("admit clients and monitoring only from the selected namespaces", () => {
        const args = { clientNamespaces: ["apps", "jobs"], monitoringNamespace: "monitoring" };
        const { spec } = networkPolicy(optionsOf(args)) as any;
        const from = (name: string) => ({
            namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
        });
        assert.deepEqual(spec.ingress.slice(3), [
            { from: [from("apps"), from("jobs")], ports: [{ protocol: "TCP", port: 2379 }] },
            { from: [from("monitoring")], ports: [{ protocol: "TCP", port: 2381 }] },
        ]);
    });

    it("allow only DNS, the API server and the members if egress is restricted", () => {
        const egressOf = (args: EtcdClusterArgs) => (egressPolicy(optionsOf(args)) as any).spec;
        const { podSelector, policyTypes, egress } = egressOf({ egress: "restricted" });
        assert.deepEqual(policyTypes, ["Egress"]);
        assertSelects(podSelector.matchLabels, statefulSetOf().spec.template.metadata.labels);
        const rollout = rolloutJob(options, "token", { generation: 1 }) as any;
        assertSelects(podSelector.matchLabels, rollout.spec.template.metadata.labels);
        const ports = ({ ports }: any) => ports.map(({ protocol, port }: any) => `${protocol} ${port}`);
        const [dns, api, members, ...more] = egress;
        assert.deepEqual(more, []);
        assert.deepEqual([dns.to, ports(dns)], [undefined, ["UDP 53", "UDP 5353", "TCP 53", "TCP 5353"]]);
        assert.deepEqual([api.to, ports(api)], [undefined, ["TCP 443", "TCP 6443"]]);
        assert.deepEqual(members.to, [{ podSelector: { matchLabels: LABELS } }]);
        assert.deepEqual(ports(members), ["TCP 2379", "TCP 2380", "TCP 2381"]);
        const apiServerCidrs = ["192.0.2.10/32", "2001:db8::/32"];
        assert.deepEqual(egressOf({ egress: "restricted", apiServerCidrs }).egress[1], {
            to: apiServerCidrs.map((cidr) => ({ ipBlock: { cidr } })),
            ports: [{ protocol: "TCP" }],
        });
    });
});

describe("the ConfigMaps and the disruption budget", () => {
    it("start with empty cluster state, record the bootstrap size, and keep a majority at any size", () => {
        assert.equal(clusterStateConfigMap(optionsOf({ replicas: 5 })).data, undefined, "only the pods write data");
        const { metadata } = requestConfigMap(optionsOf({ replicas: 5 })) as any;
        assert.deepEqual(metadata.annotations, {
            "pulumi.com/patchForce": "true",
            "etcd-cluster/size-at-formation": "3",
            "etcd-cluster/etcd-minor": "3.7",
        });
        for (let replicas = 2; replicas <= 9; replicas++) {
            const { spec } = disruptionBudget(optionsOf({ replicas })) as any;
            assert.deepEqual(spec, { minAvailable: "51%", selector: { matchLabels: LABELS } });
            // Kubernetes rounds up.
            assert.equal(Math.ceil((replicas * 51) / 100), Math.floor(replicas / 2) + 1);
        }
        assert.equal((disruptionBudget(optionsOf({ replicas: 1 })) as any).spec.maxUnavailable, 1);
    });
});
