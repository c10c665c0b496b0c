// When etcd cannot start, `pulumi up` reports what it is waiting for, and fails if waiting cannot help. The cases are
// mostly idle, so they run concurrently.
import assert from "node:assert/strict";

import { installDefinitions, issuerIsMissing, removeDefinitions } from "../../support/e2e/cert-manager";
import { kubectl, kubectlWith } from "../../support/e2e/kubectl";
import { EtcdStack, type Settings } from "../../support/e2e/stack";

const NAME = "infra-etcd-cluster";
const CLASS = "local-path";
const DEFAULT = "storageclass.kubernetes.io/is-default-class";

interface Case {
    what: string;
    settings: Settings;
    /** The cause that must be reported. */
    says: RegExp;
    /** Sets up the obstacle before `up`; `meanwhile` does so while `up` runs. */
    before?: (stack: EtcdStack) => Promise<unknown>;
    meanwhile?: (stack: EtcdStack) => Promise<unknown>;
    /** The rollout has no pod, so the program must report the cause for it. */
    noRolloutPod?: true;
}

/** Creates a LimitRange for the namespace's containers. */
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
        what: "member pods that admission rejects",
        settings: { storageClass: CLASS },
        says: /maximum memory usage per Container is 512Mi, but limit is 1536Mi/,
        before: limitRange({ max: { memory: "512Mi" } }),
    },
    {
        what: "a rollout pod that admission rejects",
        settings: { storageClass: CLASS },
        says: /minimum memory usage per Container is 100Mi, but request is 64Mi/,
        before: limitRange({ min: { memory: "100Mi" } }),
        noRolloutPod: true,
    },
    {
        what: "a missing image that may not be pulled",
        settings: { storageClass: CLASS, version: "3.7.5", image: "etcd.invalid/etcd:none", imagePullPolicy: "Never" },
        says: /the etcd image cannot be pulled: .*etcd\.invalid\/etcd:none.* is not present with pull policy of Never/,
    },
    {
        what: "an issuer that does not exist",
        settings: { storageClass: CLASS, tls: "cert-manager", tlsIssuer: "ClusterIssuer/company" },
        says: /Certificate \S+-tls is not issued: Pending: Referenced "ClusterIssuer" not found: \S+ "company" not found/,
        meanwhile: ({ namespace }) => issuerIsMissing(namespace, `${NAME}-tls`, "company"),
    },
    {
        what: "a wrong cluster domain",
        settings: { storageClass: CLASS, clusterDomain: "elsewhere.example" },
        says: /the domain elsewhere\.example does not resolve, .* which is cluster\.local/,
    },
];

async function tries({ settings, says, before, meanwhile, noRolloutPod }: Case): Promise<void> {
    await EtcdStack.with({ replicas: 1, ...settings }, async (stack) => {
        await before?.(stack);
        const [{ ok, told }] = await Promise.all([stack.up(), meanwhile?.(stack)]);
        const holds = (isSo: boolean, otherwise: string) => assert.ok(isSo, [otherwise, ...told].join("\n"));
        const lines = (form: RegExp) => [...new Set(told.filter((text) => form.test(text) && says.test(text)))];
        holds(!ok, "it succeeded");
        // Match the provider's exact words, because kubelet events that it relays can also mention timeouts.
        holds(!told.some((text) => /timed out waiting to be Ready/.test(text)), "the provider timed out first");
        const ownError = /^error (the Job \S+ failed: )?gave up: .*run pulumi up again.*$/;
        holds(lines(ownError).length === 1, "no error stands alone that says why it gave up");
        // The lines differ because each includes the elapsed time.
        holds(noRolloutPod ?? lines(/^warning Waiting: /).length >= 2, "it did not report the wait twice");
    });
}

describe("pulumi up when etcd cannot start", () => {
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

    it("reports the cause repeatedly, and then fails by itself", async () => {
        const ended = await Promise.allSettled(cases.map(tries));
        const failed = ended.flatMap((one, index) =>
            one.status === "rejected" ? [`${cases[index]!.what}: ${(one.reason as Error).message}`] : [],
        );
        // Avoid a diff: it would be truncated, and the run's summary shows only the first line.
        assert.ok(failed.length === 0, failed.join("\n\n"));
    });
});
