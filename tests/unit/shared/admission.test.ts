// The settings with which every pod and object passes common admission policies.
import assert from "node:assert/strict";

import type {
    V1Container,
    V1JobTemplateSpec,
    V1ObjectMeta,
    V1PodSpec,
    V1PodTemplateSpec,
} from "@kubernetes/client-node";

import type { EtcdClusterArgs } from "../../../components";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { registerCluster } from "../../support/unit/component";
import { CONFIGURATIONS } from "../../support/unit/configurations";

interface Manifest {
    metadata: V1ObjectMeta;
    spec?: { template?: V1PodTemplateSpec; jobTemplate?: V1JobTemplateSpec; secretTemplate?: V1ObjectMeta };
}

const ALL: EtcdClusterArgs[] = [
    ...Object.values(CONFIGURATIONS),
    { backup: { schedule: "@daily", volume: "backups" }, stableAddresses: true },
];

async function manifestsOf(args: EtcdClusterArgs): Promise<Manifest[]> {
    const [, registered] = await registerCluster(args);
    // The order of registration varies.
    return registered
        .filter(({ type }) => type.startsWith("kubernetes:"))
        .sort((a, b) => `${a.type} ${a.name}`.localeCompare(`${b.type} ${b.name}`))
        .map(({ inputs }) => inputs as never);
}

const templateOf = ({ spec }: Manifest) => spec?.template ?? spec?.jobTemplate?.spec?.template;
const podsOf = async (args: EtcdClusterArgs): Promise<V1PodSpec[]> =>
    (await manifestsOf(args)).flatMap((manifest) => templateOf(manifest)?.spec ?? []);
const containersOf = (pod: V1PodSpec): V1Container[] => [...pod.initContainers!, ...pod.containers];

describe("pod.automountServiceAccountToken", function () {
    this.timeout(300_000);
    const pod = { automountServiceAccountToken: false };

    function hasToken({ automountServiceAccountToken, volumes }: V1PodSpec, { volumeMounts }: V1Container): boolean {
        const mount = volumeMounts?.find((each) => each.mountPath === "/var/run/secrets/kubernetes.io/serviceaccount");
        const sources = volumes!.find(({ name }) => name === mount?.name)?.projected?.sources ?? [];
        return automountServiceAccountToken === true || sources.some((source) => source.serviceAccountToken);
    }

    const holders = (pods: V1PodSpec[]): string[] =>
        pods.flatMap((spec) => containersOf(spec).flatMap((each) => (hasToken(spec, each) ? each.name : [])));

    it("when false, projects a token into exactly the scripts' containers that had one", async () => {
        for (const args of ALL) {
            const pods = await podsOf({ ...args, pod });
            assert.ok(pods.every((spec) => spec.automountServiceAccountToken === false));
            const expected = holders(await podsOf(args)).filter(
                (name) => !/^(toolbox|kubectl|etcd-tools|store-tools|ownership)$/.test(name),
            );
            assert.deepEqual(holders(pods).sort(), expected.sort());
        }
    });

    it("when true, is the default, so a pod that needs no token still gets none", async () => {
        const args = CONFIGURATIONS.continuous;
        assert.deepEqual(await podsOf({ ...args, pod: { automountServiceAccountToken: true } }), await podsOf(args));
    });

    it("gives a sidecar the token by default, and otherwise only if it mounts the volume", async () => {
        const volumeMounts = [{ name: "account", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" }];
        const containers = [
            { name: "plain", image: "a:1" },
            { name: "mounting", image: "a:1", volumeMounts },
        ];
        const members = async (args: EtcdClusterArgs) =>
            holders((await podsOf(args)).filter((spec) => spec.containers[0]!.name === "etcd"));
        assert.deepEqual(await members({ pod: { ...pod, containers } }), ["etcd", "mounting"]);
        assert.ok((await members({ pod: { containers: containers.slice(0, 1) } })).includes("plain"));
    });

    it("may be text, as in a stack's config, but must be true or false", async () => {
        const spelled = (value: string) => ({ pod: { automountServiceAccountToken: value as never } });
        assert.deepEqual(await podsOf(spelled("false")), await podsOf({ pod }));
        assert.deepEqual(problemsOf(spelled("never")), [
            { key: "pod.automountServiceAccountToken", value: "never", allowed: "true or false" },
        ]);
    });
});

describe("the sizeLimit of an emptyDir", () => {
    async function limitsOf(name: string, ephemeralStorage?: string): Promise<Set<string | undefined>> {
        const pods = await podsOf({ backup: { ...CONFIGURATIONS.continuous.backup, ephemeralStorage } });
        const volumes = pods.flatMap((spec) => spec.volumes!).filter((volume) => volume.name === name);
        return new Set(volumes.map(({ emptyDir }) => emptyDir!.sizeLimit));
    }

    it("is fixed for the toolbox", async () => {
        assert.deepEqual(await limitsOf("toolbox"), new Set(["2Gi"]));
    });

    it("comes only from backup.ephemeralStorage for the work directory", async () => {
        assert.deepEqual(await limitsOf("work"), new Set([undefined]));
        assert.deepEqual(await limitsOf("work", "0"), new Set([undefined]));
        assert.deepEqual(await limitsOf("work", "5120Mi"), new Set(["5Gi"]));
    });

    it("is raised to what a backup, a restore or the archiver needs at the quota", async () => {
        assert.deepEqual(await limitsOf("work", "100Mi"), new Set(["100Mi", "768Mi", "2304Mi"]));
    });
});

describe("commonAnnotations", function () {
    this.timeout(300_000);
    const KEY = "example.org/owner";
    const common = { [KEY]: "team" };

    /** The metadata of the object, and of the objects that Kubernetes or cert-manager creates from it. */
    const metadataIn = (manifest: Manifest): V1ObjectMeta[] =>
        [
            manifest.metadata,
            manifest.spec?.jobTemplate?.metadata,
            manifest.spec?.secretTemplate,
            templateOf(manifest)?.metadata,
        ].flatMap((each) => each ?? []);

    it("reaches all that commonLabels reaches, and changes no other annotation", async () => {
        for (const args of ALL) {
            const annotationsOf = async (more: EtcdClusterArgs) =>
                (await manifestsOf({ ...args, commonLabels: common, ...more }))
                    .flatMap(metadataIn)
                    .filter(({ labels }) => labels?.[KEY])
                    .map(({ name, annotations }) => ({ name, annotations }));
            const expected = (await annotationsOf({})).map(({ name, annotations }) => ({
                name,
                annotations: { ...annotations, ...common },
            }));
            assert.deepEqual(await annotationsOf({ commonAnnotations: common }), expected);
        }
    });

    it("gives no object an empty map while it is unset, which would update the object", async () => {
        for (const { name, annotations } of (await manifestsOf(CONFIGURATIONS.everything)).flatMap(metadataIn)) {
            assert.notDeepEqual(annotations, {}, name);
        }
    });

    it("yields to the settings for one kind of object", async () => {
        const own = { [KEY]: "own" };
        const manifests = await manifestsOf({
            commonAnnotations: { ...common, other: "kept" },
            podAnnotations: own,
            serviceAnnotations: own,
            memberServices: { type: "ClusterIP", annotations: own },
            replicas: 1,
            backup: { schedule: "@daily", gcs: { bucket: "backups" }, serviceAccountAnnotations: own },
        });
        const all = manifests.flatMap(metadataIn);
        const overridden = all.filter(({ annotations }) => annotations![KEY] === "own");
        assert.equal(overridden.length, manifests.filter(templateOf).length + 3);
        assert.ok(all.every(({ annotations }) => annotations!.other === "kept"));
    });

    it("refuses the prefixes of Pulumi and of the program, all at once", () => {
        const names = ["pulumi.com/skipAwait", "etcd-cluster/owner", "creating.etcd-cluster/a", "my-pulumi.com/a"];
        const problems = problemsOf({ commonAnnotations: Object.fromEntries(names.map((name) => [name, "x"])) });
        assert.deepEqual(
            problems.map(({ key, fix }) => `${key}: ${fix}`),
            [
                "commonAnnotations.pulumi.com/skipAwait: The prefix pulumi.com/ is reserved. Choose another name.",
                "commonAnnotations.etcd-cluster/owner: The prefix etcd-cluster/ is reserved. Choose another name.",
                "commonAnnotations.creating.etcd-cluster/a: The prefix creating.etcd-cluster/ is reserved. Choose another name.",
            ],
        );
        assert.deepEqual(problemsOf({ serviceAnnotations: { "pulumi.com/skipAwait": "true" } }), []);
    });

    it("may have capitals in a prefix, which Kubernetes refuses only in a label", () => {
        const names = { "Example.org/Owner": "platform" };
        assert.deepEqual(problemsOf({ commonAnnotations: names }), []);
        assert.match(problemsOf({ commonLabels: names })[0]!.fix!, /lowercase prefix/);
    });
});
