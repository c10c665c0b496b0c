// The pod settings reach every pod template and change no immutable field.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import {
    RESERVED_CONTAINERS,
    RESERVED_INIT_CONTAINERS,
    RESERVED_PATHS,
    RESERVED_PORTS,
    RESERVED_VOLUMES,
} from "../../../components/etcd-cluster/settings/checks/pod-reserved-names";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { ALL_POD_SETTINGS, PLATFORM_UID } from "../../support/unit/all-pod-settings";
import { ROLLBACK } from "../../support/unit/configurations";
import { mockEngine, settled, type Registered } from "../../support/unit/mocks";

/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
async function register(args: EtcdClusterArgs = {}): Promise<(Registered & { inputs: any })[]> {
    const registered = mockEngine();
    new EtcdCluster("etcd", { rootPassword: "given password", initialClusterToken: "given", ...args });
    await settled();
    return registered;
}

const BACKUP: EtcdClusterArgs["backup"] = { schedule: "@daily", volume: "backups" };
const IN_BUCKET: EtcdClusterArgs["backup"] = {
    schedule: "@daily",
    s3: { bucket: "backups", secret: "keys", region: "eu-central-1" },
    encryptionKeySecret: "key",
};

/** Enables every kind of pod. */
const EVERY_POD: EtcdClusterArgs = {
    clients: { boss: { admin: true } },
    backup: BACKUP,
    ...ROLLBACK,
    defragmentation: "@hourly",
    replaceLostMemberAfter: "15m",
};
/** An adopted member has an extra init container. */
const ADOPTED: EtcdClusterArgs = { adopt: true, tls: "off", version: "3.5.37" };

/** Enables the Jobs that run before a migration. */
const MIGRATING: EtcdClusterArgs = {
    confirmStorageMigration: "1Gi",
    tls: "secret",
    tlsSecret: "mine",
    tlsMigration: { stage: "prepare", from: "generated" },
};

/** Every registered pod template, from any kind of workload. */
async function templates(args: EtcdClusterArgs = {}): Promise<{ members: any; jobs: any[]; all: any[] }> {
    const templateOf = ({ spec, template }: any) => template ?? spec?.template ?? spec?.jobTemplate?.spec.template;
    const objects = (await register(args)).filter(({ inputs }) => templateOf(inputs)?.spec?.containers);
    const of = (type: string) =>
        objects.filter((each) => each.type.endsWith(type)).map((each) => templateOf(each.inputs));
    const [members] = of(":StatefulSet");
    const jobs = [...of(":Job"), ...of(":CronJob"), ...of(":Deployment")];
    assert.equal(jobs.length + 1, objects.length, "a workload of an unexpected kind");
    return { members, jobs, all: [members, ...jobs] };
}

const containersOf = (spec: any) => [...spec.initContainers, ...spec.containers];
const names = (list: any[]) => list.map(({ name }) => name);

/**
 * Existing stacks have these values, and Kubernetes rejects any change. The keys are in the order that the engine
 * sends.
 */
const PVC_TEMPLATES =
    '[{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"labels":{"app":"etcd","k8s-app":"infra-etcd-cluster"},"name":"datadir"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}]';
const LABELS = '{"app":"etcd","k8s-app":"infra-etcd-cluster"}';
const CLIENT_SELECTOR = '{"app":"etcd","etcd-cluster/member":"true","k8s-app":"infra-etcd-cluster"}';
const SELECTOR = `{"matchLabels":${LABELS}}`;

describe("the pod settings", () => {
    it("leave the PVC template and the selectors unchanged, byte for byte", async () => {
        for (const args of [{}, ALL_POD_SETTINGS]) {
            const objects = await register(args);
            const of = (type: string) => objects.filter((each) => each.type.endsWith(`:${type}`));
            const [set] = of("StatefulSet");
            assert.equal(JSON.stringify(set!.inputs.spec.volumeClaimTemplates), PVC_TEMPLATES);
            assert.equal(JSON.stringify(set!.inputs.spec.selector), SELECTOR);
            const [budget] = of("PodDisruptionBudget");
            assert.equal(JSON.stringify(budget!.inputs.spec.selector), SELECTOR);
            const selectors = of("Service").map(({ inputs }) => JSON.stringify(inputs.spec.selector));
            assert.deepEqual(new Set(selectors), new Set([LABELS, CLIENT_SELECTOR]));
        }
    });

    it("are valid all at once", () => {
        assert.deepEqual(problemsOf(ALL_POD_SETTINGS), []);
    });

    it("apply to members and Jobs alike", async () => {
        const { members, jobs, all } = await templates({ ...ALL_POD_SETTINGS, ...EVERY_POD });
        assert.equal(all.length, 14);
        for (const { metadata, spec } of all) {
            const { "example.org/team": team, "example.org/cost-center": cost } = metadata.labels;
            assert.deepEqual([team, cost], ["databases", "4711"]);
            assert.equal(metadata.annotations["example.org/runbook"], "https://example.org/run book");
            assert.deepEqual(spec.imagePullSecrets, [{ name: "mirror-login" }]);
            assert.deepEqual(spec.tolerations, ALL_POD_SETTINGS.tolerations);
            assert.deepEqual(spec.nodeSelector, ALL_POD_SETTINGS.nodeSelector);
            assert.equal(spec.priorityClassName, ALL_POD_SETTINGS.priorityClassName);
            assert.deepEqual(spec.hostAliases, ALL_POD_SETTINGS.pod.hostAliases);
            assert.deepEqual(spec.volumes.at(-1), ALL_POD_SETTINGS.pod.volumes[0]);
            assert.deepEqual(spec.securityContext, {
                runAsNonRoot: true,
                runAsUser: PLATFORM_UID,
                fsGroup: PLATFORM_UID,
                supplementalGroups: [4000],
                fsGroupChangePolicy: "OnRootMismatch",
                seccompProfile: { type: "RuntimeDefault" },
            });
            containersOf(spec).forEach(({ name, resources }) =>
                assert.equal(
                    resources.limits.cpu,
                    ["etcd", "save", "verify", "place", "list-backups"].includes(name) ? "2" : "500m",
                    name,
                ),
            );
        }
        const [etcd] = members.spec.containers;
        assert.equal(etcd.env.at(-1).name, "GOMEMLIMIT");
        assert.deepEqual(etcd.volumeMounts.at(-1), { name: "scratch", mountPath: "/scratch" });
        assert.equal(members.spec.terminationGracePeriodSeconds, 200);
        for (const { spec } of jobs) {
            assert.notEqual(spec.terminationGracePeriodSeconds, 200, "a Job has the members' grace period");
            assert.doesNotMatch(JSON.stringify(spec), /900MiB/);
        }
    });

    it("label every object and keep the selector labels", async () => {
        const standard = {
            "app.kubernetes.io/name": "etcd",
            "app.kubernetes.io/instance": "infra-etcd-cluster",
            "app.kubernetes.io/managed-by": "pulumi",
        };
        const objects = (await register(ALL_POD_SETTINGS)).filter(({ type }) => type.startsWith("kubernetes:"));
        assert.ok(objects.length > 15);
        for (const { inputs, name, type } of objects) {
            const { labels } = inputs.metadata;
            const expected = { ...standard, "example.org/cost-center": "4711", "k8s-app": "infra-etcd-cluster" };
            assert.deepEqual({ ...labels, ...expected }, labels, name);
            const job = name === "etcd-restore-template" ? ["restore", "etcd-backup"] : ["rollout", "etcd-rollout"];
            const roles = [labels["app.kubernetes.io/component"], labels.app];
            assert.deepEqual(roles, type.endsWith(":Job") ? job : ["etcd", "etcd"], name);
        }
        const { members, jobs } = await templates();
        assert.equal(members.metadata.labels["app.kubernetes.io/version"], "3.6.16");
        assert.equal(members.metadata.labels["app.kubernetes.io/component"], "etcd");
        assert.equal(jobs.at(-1).metadata.labels["app.kubernetes.io/component"], "rollout");
        const apps = [members, ...jobs].map(({ metadata: { labels } }) => [labels["k8s-app"], labels.app].join());
        assert.deepEqual(
            apps,
            ["etcd", "etcd-backup", "etcd-rollout"].map((app) => `infra-etcd-cluster,${app}`),
        );
    });

    it("give every container requests, a memory limit and a fully qualified image", async () => {
        const { all } = await templates();
        for (const { spec } of all) {
            for (const { name, resources, image } of containersOf(spec)) {
                assert.ok(resources.requests.cpu && resources.requests.memory && resources.limits.memory, name);
                assert.match(image, /^[a-z]+(\.[a-z0-9]+)+\/.+:/, "no registry is named");
            }
        }
        const limited = await templates({ resources: { limits: { cpu: "50m" } } });
        assert.deepEqual(limited.members.spec.containers[0].resources, {
            requests: { cpu: "50m", memory: "256Mi" },
            limits: { cpu: "50m", memory: "1536Mi" },
        });
        const large = await templates({ resources: { requests: { memory: "4Gi" } } });
        assert.deepEqual(large.members.spec.containers[0].resources, {
            requests: { cpu: "100m", memory: "4Gi" },
            limits: { memory: "4Gi" },
        });
    });

    it("pull images from imageRegistry, except those that are set explicitly", async () => {
        const { all } = await templates({ imageRegistry: "mirror.example.org:5000/a", kubectlImage: "mine/kubectl:1" });
        const toolbox = "mirror.example.org:5000/a/docker.io/library/busybox:1.37.0-musl";
        const etcd = "mirror.example.org:5000/a/gcr.io/etcd-development/etcd:v3.6.16";
        const node = "mirror.example.org:5000/a/docker.io/library/node:26.15.1-alpine";
        const images = all.flatMap(({ spec }) => containersOf(spec).map(({ image }) => image));
        assert.deepEqual(new Set(images), new Set([toolbox, "mine/kubectl:1", etcd, node]));
    });

    it("run the mirror's Node.js image during the update, whether or not a store is checked", async () => {
        for (const backup of [undefined, BACKUP, { ...BACKUP, check: "off" as const }]) {
            const { jobs } = await templates({ imageRegistry: "mirror.example.org", backup });
            const checks = jobs.flatMap(({ spec }) => containersOf(spec)).filter(({ name }) => name === "check-store");
            assert.match(checks.map(({ image }) => image).join(), /^mirror\.example\.org[^,]*\/node:[^,]*$/);
        }
    });

    it("opt out of service meshes unless the user configures one", async () => {
        const meshSettings = async (args: EtcdClusterArgs) =>
            (await templates(args)).all.map(({ metadata: { labels, annotations } }) =>
                [
                    labels["sidecar.istio.io/inject"],
                    labels["istio.io/dataplane-mode"],
                    annotations["linkerd.io/inject"],
                ].join(),
            );
        assert.deepEqual(await meshSettings({}), Array(3).fill("false,none,disabled"));
        const istio = await meshSettings({ podLabels: { "sidecar.istio.io/inject": "true" } });
        assert.deepEqual(istio, Array(3).fill("true,,disabled"));
        const linkerd = await meshSettings({ podAnnotations: { "linkerd.io/inject": "enabled" } });
        assert.deepEqual(linkerd, Array(3).fill("false,none,enabled"));
        const annotated = await meshSettings({ podAnnotations: { "sidecar.istio.io/inject": "true" } });
        assert.deepEqual(annotated, Array(3).fill(",,disabled"));
    });

    it("let the cluster autoscaler evict the pods", async () => {
        for (const { metadata, spec } of (await templates(ALL_POD_SETTINGS)).all) {
            const named =
                metadata.annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"].split(",");
            const local = names(spec.volumes.filter(({ emptyDir }: any) => emptyDir));
            // The user's own volume is not marked as disposable.
            assert.deepEqual(local, [...named, "scratch"]);
        }
    });

    it("spread only the members over zones, as topologySpread asks", async () => {
        const zones = async (topologySpread: "soft" | "hard" | "none") => {
            const { members, jobs } = await templates({ topologySpread });
            assert.equal(jobs[0].spec.topologySpreadConstraints, undefined);
            return members.spec.topologySpreadConstraints;
        };
        const [soft, ...more] = await zones("soft");
        assert.deepEqual(more, [{ ...soft, topologyKey: "kubernetes.io/hostname" }]);
        assert.deepEqual(soft, {
            maxSkew: 1,
            topologyKey: "topology.kubernetes.io/zone",
            whenUnsatisfiable: "ScheduleAnyway",
            labelSelector: JSON.parse(SELECTOR),
        });
        assert.equal((await zones("hard"))[0].whenUnsatisfiable, "DoNotSchedule");
        assert.equal(await zones("none"), undefined);
    });

    it("lower ndots in every pod if the members' names are short, and keep it beside the user's options", async () => {
        const pod = { dnsConfig: { options: [{ name: "timeout", value: "1" }] } };
        for (const { spec } of (await templates({ stableAddresses: true, pod })).all) {
            assert.deepEqual(spec.dnsConfig.options, [{ name: "ndots", value: "4" }, ...pod.dnsConfig.options]);
        }
        assert.equal((await templates()).members.spec.dnsConfig, undefined);
    });

    it("leave the UID and GID to the platform, or set fixed ones", async () => {
        for (const { spec } of (await templates({ podSecurity: "platform" })).all) {
            assert.doesNotMatch(JSON.stringify(spec), /runAsUser|runAsGroup|"fsGroup"/);
            assert.equal(spec.securityContext.runAsNonRoot, true);
        }
        for (const { spec } of (await templates()).all) {
            const { runAsUser, runAsGroup, fsGroup } = spec.securityContext;
            assert.deepEqual([runAsUser, runAsGroup, fsGroup], [65532, 65532, 65532]);
        }
    });

    it("merge `pod` by name, and add sidecars only to members", async () => {
        const { members, jobs } = await templates({
            affinity: "soft",
            pod: {
                affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } },
                initContainers: [
                    { name: "kubectl", securityContext: { runAsUser: 7 } },
                    { name: "wait", image: "wait:1" },
                ],
                containers: [
                    { name: "sidecar", image: "sidecar:1" },
                    { name: "rollout", env: [{ name: "TZ", value: "UTC" }] },
                ],
                topologySpreadConstraints: [
                    { topologyKey: "topology.kubernetes.io/zone", maxSkew: 2, whenUnsatisfiable: "DoNotSchedule" },
                ],
            },
        });
        const job = jobs.at(-1);
        for (const { spec } of [members, job]) {
            assert.deepEqual(names(spec.initContainers), ["toolbox", "kubectl", "wait"]);
            const { securityContext, command } = spec.initContainers[1];
            assert.equal(securityContext.runAsUser, 7);
            assert.equal(securityContext.readOnlyRootFilesystem, true);
            assert.ok(command);
        }
        assert.deepEqual(names(members.spec.containers), ["etcd", "sidecar"]);
        assert.deepEqual(names(job.spec.containers), ["rollout", "watch"]);
        assert.equal(job.spec.containers[0].env.at(-1).name, "TZ");
        assert.deepEqual(Object.keys(members.spec.affinity).sort(), ["nodeAffinity", "podAntiAffinity"]);
        const withOutput = { seccompProfile: pulumi.output({ type: "Localhost" }) };
        const unresolved = await templates({ pod: { securityContext: withOutput } });
        for (const { spec } of unresolved.all) {
            assert.deepEqual(spec.securityContext.seccompProfile, { type: "Localhost" });
            assert.equal(spec.securityContext.runAsNonRoot, true);
        }
        const [zone, node, ...more] = members.spec.topologySpreadConstraints;
        assert.deepEqual([zone.maxSkew, node.maxSkew, more], [2, 1, []]);
    });

    it("reject overrides of fields that the scripts rely on, each with a reason", () => {
        const refused = (pod: EtcdClusterArgs["pod"]) => problemsOf({ pod }).map(({ key, fix }) => `${key}: ${fix}`);
        const [one, two, three, ...more] = refused({
            restartPolicy: "Never",
            containers: [{ name: "etcd", readinessProbe: {}, env: [{ name: "ETCDCTL_API", value: "2" }] }],
        });
        assert.match(one!, /^pod\.restartPolicy: Remove it: members must always restart/);
        assert.match(two!, /^pod\.containers\.etcd\.readinessProbe: Remove it: the rollout relies on/);
        assert.match(three!, /^pod\.containers\.etcd\.env\.ETCDCTL_API: Remove it: .*etcdFlags/);
        assert.deepEqual(more, []);
        const fields =
            "serviceAccountName serviceAccount hostname subdomain hostNetwork hostPID shareProcessNamespace nodeName dnsPolicy enableServiceLinks activeDeadlineSeconds ephemeralContainers";
        for (const field of fields.split(" ")) {
            assert.equal(refused({ [field]: true }).length, 1, field);
        }
        const containerFields =
            "image imagePullPolicy resources command args lifecycle livenessProbe startupProbe ports envFrom workingDir tty";
        for (const field of containerFields.split(" ")) {
            for (const name of RESERVED_CONTAINERS) {
                assert.equal(refused({ containers: [{ name, [field]: "x" }] }).length, 1, `${name} ${field}`);
            }
        }
        for (const name of RESERVED_VOLUMES) {
            assert.equal(refused({ volumes: [{ name, emptyDir: {} }] }).length, 1, name);
        }
        for (const mountPath of ["/state", "/state/a", "/", "/var/run", "/secrets//tls/"]) {
            const containers = [{ name: "etcd", volumeMounts: [{ name: "a", mountPath }] }];
            assert.equal(refused({ containers }).length, 1, mountPath);
        }
        assert.deepEqual(
            refused({ containers: [{ name: "etcd", volumeMounts: [{ name: "a", mountPath: "/stateful" }] }] }),
            [],
        );
        // The value could be a secret, so it is not shown.
        const [hidden] = problemsOf({ pod: { containers: [{ name: "etcd", env: [{ name: "A", value: "b" }] }] } });
        assert.equal(hidden!.value, "(not shown)");
    });

    it("override a built-in container only in the pods that have it", async () => {
        const securityContext = { runAsUser: 7 };
        const initContainers = ["toolbox", "kubectl", "save"].map((name) => ({ name, securityContext }));
        const pod = { initContainers, containers: [{ name: "publish", securityContext }] };
        assert.deepEqual(problemsOf({ pod, backup: BACKUP }), []);
        const { all } = await templates({ pod, backup: BACKUP });
        assert.deepEqual(
            all.map(({ spec }) => names(containersOf(spec)).join()).sort(),
            [
                "toolbox,kubectl,etcd",
                "toolbox,kubectl,own-volume",
                "toolbox,kubectl,store-tools,courier",
                "toolbox,kubectl,store-tools,list-backups,courier",
                "toolbox,kubectl,etcd-tools,place",
                "toolbox,kubectl,etcd-tools,store-tools,save,copy,verify,publish",
                "toolbox,kubectl,etcd-tools,store-tools,place,courier",
                "toolbox,kubectl,etcd-tools,store-tools,save,copy,verify,publish",
                "toolbox,kubectl,gate",
                "toolbox,kubectl,rollout,watch",
                "toolbox,kubectl,etcd-tools,store-tools,check-store",
                "toolbox,serve",
            ].sort(),
        );
        for (const each of all.flatMap(({ spec }) => containersOf(spec))) {
            const isChanged = ["toolbox", "kubectl", "save", "publish"].includes(each.name);
            assert.equal(each.securityContext.runAsUser, isChanged ? 7 : undefined, each.name);
            assert.ok(each.image, each.name);
        }
    });

    it("reserve exactly the names, paths and ports that the pods use", async () => {
        const all = [
            ...(await templates(EVERY_POD)).all,
            ...(await templates({ backup: { ...IN_BUCKET, recoveryWindow: "7d" } })).jobs.slice(1),
            ...(await templates({ recoverStore: { s3: IN_BUCKET.s3, encryptionKeySecret: "key" } })).jobs,
            ...(await templates({ recoverStore: { volume: "backups" } })).jobs,
            (await templates(ADOPTED)).members,
            ...(await templates(MIGRATING)).all,
        ];
        const every = (of: (spec: any) => string[]) => new Set(all.flatMap(({ spec }) => of(spec)));
        assert.deepEqual([...every((spec) => names(spec.containers))].sort(), [...RESERVED_CONTAINERS].sort());
        assert.deepEqual([...every((spec) => names(spec.initContainers))].sort(), [...RESERVED_INIT_CONTAINERS].sort());
        assert.deepEqual([...every((spec) => names(spec.volumes)), "datadir"].sort(), [...RESERVED_VOLUMES].sort());
        for (const mount of every((spec) =>
            containersOf(spec).flatMap((each) => each.volumeMounts.map((one: any) => one.mountPath)),
        )) {
            assert.ok(
                [...RESERVED_PATHS, "/var/run/secrets"].some((own) => mount === own || mount.startsWith(`${own}/`)),
                mount,
            );
        }
        const ports = all.flatMap(({ spec }) => spec.containers.flatMap((each: any) => each.ports ?? []));
        assert.deepEqual([...new Set(ports.map(({ containerPort }: any) => containerPort))], RESERVED_PORTS);
    });

    it("apply load balancer settings only to the client Service", async () => {
        const args: EtcdClusterArgs = {
            clientServiceType: "LoadBalancer",
            loadBalancerClass: "service.k8s.aws/nlb",
            loadBalancerSourceRanges: ["10.0.0.0/8"],
            serviceAnnotations: { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internal" },
        };
        const services = (await register(args)).filter(({ type }) => type.endsWith(":Service"));
        const client = services.find(({ name }) => name === "etcd-client")!.inputs;
        const { "pulumi.com/waitFor": waitFor, ...annotations } = client.metadata.annotations;
        assert.match(waitFor, /loadBalancer/);
        assert.deepEqual(annotations, { "pulumi.com/patchForce": "true", ...args.serviceAnnotations });
        const { loadBalancerClass, loadBalancerSourceRanges } = client.spec;
        assert.deepEqual(
            { loadBalancerClass, loadBalancerSourceRanges },
            {
                loadBalancerClass: args.loadBalancerClass,
                loadBalancerSourceRanges: args.loadBalancerSourceRanges,
            },
        );
        const headless = services.find(({ name }) => name === "etcd-headless")!.inputs;
        assert.doesNotMatch(JSON.stringify(headless), /aws|10\.0/);
        assert.deepEqual(
            problemsOf({ ...args, clientServiceType: "NodePort" })
                .map(({ key }) => key)
                .sort(),
            ["loadBalancerClass", "loadBalancerSourceRanges"],
        );
    });
});
