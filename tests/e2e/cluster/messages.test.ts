// `pulumi up` on clusters on which etcd cannot come up: it says what it waits for while it does, and ends when that will not change.
// All of them wait most of the time, so they do so side by side.
import assert from "assert";

import { installDefinitions, issuerIsMissing, removeDefinitions } from "../../support/e2e/cert-manager";
import { kubectl, kubectlWith } from "../../support/e2e/kubectl";
import { EtcdStack, type Settings } from "../../support/e2e/stack";

const NAME = "infra-etcd-cluster";
const CLASS = "local-path";
const DEFAULT = "storageclass.kubernetes.io/is-default-class";

interface Case {
    what: string;
    settings: Settings;
    /** What is in the way. */
    says: RegExp;
    /** Puts something in the way; `meanwhile` does so while `up` runs. */
    before?: (stack: EtcdStack) => Promise<unknown>;
    meanwhile?: (stack: EtcdStack) => Promise<unknown>;
    /** The rollout has no pod, so that the program speaks for it. */
    speechless?: true;
}

/** Limits for the containers of a namespace. */
const limitRange = (limits: object) => (stack: EtcdStack) =>
    kubectlWith(
        JSON.stringify({
            apiVersion: "v1",
            kind: "LimitRange",
            metadata: { name: "narrow", namespace: stack.namespace },
            spec: { limits: [{ type: "Container", ...limits }] },
        }),
        ...["create", "-f", "-"],
    );

const cases: Case[] = [
    {
        what: "no default StorageClass",
        settings: {},
        says: /PersistentVolumeClaim datadir-\S+-0 names no StorageClass, and this Kubernetes cluster has no default one/,
    },
    {
        what: "members that may not be made",
        settings: { storageClass: CLASS },
        says: /maximum memory usage per Container is 512Mi, but limit is 1Gi/,
        before: limitRange({ max: { memory: "512Mi" } }),
    },
    {
        what: "a rollout whose own pod may not be made",
        settings: { storageClass: CLASS },
        says: /minimum memory usage per Container is 32Mi, but request is 16Mi/,
        before: limitRange({ min: { memory: "32Mi" } }),
        speechless: true,
    },
    {
        what: "an image that is not there and may not be pulled",
        settings: { storageClass: CLASS, version: "3.6.16", image: "etcd.invalid/etcd:none", imagePullPolicy: "Never" },
        says: /the etcd image cannot be pulled: .*etcd\.invalid\/etcd:none.* is not present with pull policy of Never/,
    },
    {
        what: "an issuer that does not exist",
        settings: { storageClass: CLASS, tls: "cert-manager", tlsIssuer: "ClusterIssuer/company" },
        says: /Certificate \S+-tls is not issued: Pending: Referenced "ClusterIssuer" not found: \S+ "company" not found/,
        meanwhile: ({ namespace }) => issuerIsMissing(namespace, `${NAME}-tls`, "company"),
    },
    {
        what: "a domain that is not the cluster's",
        settings: { storageClass: CLASS, clusterDomain: "elsewhere.example" },
        says: /the domain elsewhere\.example does not resolve, .* which is cluster\.local/,
    },
];

async function tries({ settings, says, before, meanwhile, speechless }: Case): Promise<void> {
    await EtcdStack.with({ replicas: 1, ...settings }, async (stack) => {
        await before?.(stack);
        const [{ ok, told }] = await Promise.all([stack.up(), meanwhile?.(stack)]);
        const holds = (isSo: boolean, otherwise: string) => assert.ok(isSo, [otherwise, ...told].join("\n"));
        const lines = (form: RegExp) => [...new Set(told.filter((text) => form.test(text) && says.test(text)))];
        holds(!ok, "it succeeded");
        // The plugin's own words. What it passes on from the kubelet may tell of a mount or a probe that timed out.
        holds(!told.some((text) => /timed out waiting to be Ready/.test(text)), "the plugin had to end it");
        // By its event or by its pod's last words: an event is lost when the API server is slow.
        holds(lines(/gave up: .*run pulumi up again/).length > 0, "it did not say why it gave up");
        // Each time with how long it has lasted.
        holds(speechless ?? lines(/^warning Waiting: /).length >= 2, "it did not say twice what it waits for");
    });
}

describe("pulumi up where etcd cannot come up", () => {
    const setDefault = (value: boolean) =>
        kubectl("annotate", "--overwrite", "storageclass", CLASS, `${DEFAULT}=${value}`);

    before(async () => {
        await setDefault(false);
        await installDefinitions();
    });
    after(async () => {
        await setDefault(true);
        await removeDefinitions();
    });

    it("says why, again and again, and ends by itself", async () => {
        const ended = await Promise.allSettled(cases.map(tries));
        const failed = ended.flatMap((one, index) =>
            one.status === "rejected" ? [`${cases[index]!.what}: ${(one.reason as Error).message}`] : [],
        );
        // No diff: it is cut short, and a run's summary has only the first line.
        assert.ok(failed.length === 0, failed.join("\n\n"));
    });
});
