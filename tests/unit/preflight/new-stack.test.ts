// What stops a new stack before it creates anything: missing prerequisites, and a name that is too long.
import assert from "node:assert/strict";
import { mock } from "node:test";
import timers from "timers/promises";

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { unknownOutput } from "../../../components/etcd-cluster/util/sdk-internals";
import { ApiServerStub, failure, type Answer } from "../../support/unit/api-server";
import { mockEngine, settled, warningsDuring } from "../../support/unit/mocks";

const MISSING = failure(404, "NotFound");
const backup = { schedule: "@daily", s3: { bucket: "backups", region: "eu-west-1", secret: "etcd-store" } };
const MONITORED: EtcdClusterArgs = { monitoring: { enabled: true }, monitoringNamespace: "monitoring" };
const PRODUCTION: EtcdClusterArgs = {
    backup,
    clients: { app: { namespace: "apps", admin: true }, tool: { namespace: "apps", admin: true } },
    ...MONITORED,
};
const OF_PRODUCTION = [
    "clients.app.namespace: Namespace apps",
    "backup.s3.secret: Secret etcd-store",
    "monitoring: CustomResourceDefinition podmonitors.monitoring.coreos.com",
    "monitoring: CustomResourceDefinition prometheusrules.monitoring.coreos.com",
];

const named = (text: string): string[] => [...text.matchAll(/^ {2}(\S.*) does not exist\./gm)].map(([, what]) => what!);

/** A cluster with only the namespace `etcd`. */
const bare: Answer = ({ line }) =>
    line.endsWith("/namespaces/etcd") ? {} : line.endsWith("/persistentvolumes") ? { items: [] } : MISSING;

describe("a new stack", () => {
    const server = new ApiServerStub();
    let waitedSeconds = 0;

    before(() => server.start());
    after(() => server.stop());
    beforeEach(() => {
        server.requests = [];
        server.answer = bare;
        waitedSeconds = 0;
        mock.method(timers, "setTimeout", async (ms: number) => void (waitedSeconds += ms / 1000));
        mock.method(performance, "now", () => waitedSeconds * 1000);
    });
    afterEach(() => mock.restoreAll());

    /** Runs the component's last check before its creation. */
    async function create(args: EtcdClusterArgs, isPreview = false, addChild?: (parent: EtcdCluster) => void) {
        mockEngine({}, isPreview);
        const providers = [new k8s.Provider("explicit", { kubeconfig: server.kubeconfig, context: "stub" })];
        let hooks!: pulumi.ResourceHookBinding;
        const note: pulumi.ResourceTransformation = ({ type, opts }) =>
            void (type.endsWith(":EtcdCluster") && (hooks = opts.hooks!));
        const parent = new pulumi.ComponentResource("test:index:Parent", "parent", {}, { transformations: [note] });
        const cluster = new EtcdCluster("etcd", { namespace: "etcd", tls: "off", ...args }, { parent, providers });
        addChild?.(cluster);
        await settled();
        const hook = hooks.beforeCreate!.at(-1) as pulumi.ResourceHook;
        const warnings = await warningsDuring(async () => hook.callback({} as pulumi.ResourceHookArgs));
        return named(warnings.join("\n"));
    }

    async function refusal(args: EtcdClusterArgs): Promise<string> {
        return create(args).then(
            () => assert.fail("it was not refused"),
            ({ message }: Error) => message,
        );
    }

    it("is warned of all missing prerequisites in a preview, which does not wait", async () => {
        assert.deepEqual(await create(PRODUCTION, true), OF_PRODUCTION);
        assert.equal(waitedSeconds, 0);
    });

    it("fails for all of them together after one wait, and does not offer to start empty", async () => {
        const message = await refusal(PRODUCTION);
        assert.deepEqual([named(message), waitedSeconds], [OF_PRODUCTION, 30]);
        assert.match(message, /^refused, nothing was created: [^]* create namespace apps\n/);
        assert.doesNotMatch(message, /confirmEmptyCluster|recoverSnapshot/);
    });

    it("looks for every kind of object that a setting names", async () => {
        const volume = { schedule: "@daily", volume: "pvc", encryptionKeySecret: "key", serviceAccountName: "account" };
        const classes = { storageClass: "fast", priorityClassName: "high" };
        const secrets = { rootPasswordSecret: "root", tlsSecret: "own", imagePullSecrets: ["pull"] };
        assert.deepEqual(named(await refusal({ tls: "secret", backup: volume, ...classes, ...secrets })), [
            "rootPasswordSecret: Secret root",
            "tlsSecret: Secret own",
            "backup.encryptionKeySecret: Secret key",
            "backup.volume: PersistentVolumeClaim pvc",
            "backup.serviceAccountName: ServiceAccount account",
            "imagePullSecrets: Secret pull",
            "priorityClassName: PriorityClass high",
            "storageClass: StorageClass fast",
        ]);
        for (const kind of ["Issuer", "ClusterIssuer"]) {
            assert.deepEqual(named(await refusal({ tls: "cert-manager", tlsIssuer: `${kind}/company` })), [
                "tls: CustomResourceDefinition certificates.cert-manager.io",
                `tlsIssuer: ${kind} company`,
            ]);
        }
    });

    it("never asks for a Secret's data", async () => {
        await create({ backup }, true);
        assert.match(
            server.requests.find(({ line }) => line.includes("/secrets/"))!.accept!,
            /^[^,]*;as=PartialObjectMetadata;[^,]*$/,
        );
    });

    it("names only the kinds that an installed API group lacks", async () => {
        const resources = [{ name: "prometheusrules" }];
        server.answer = (request) => (request.line.includes("coreos") ? { resources } : bare(request));
        assert.deepEqual(await create(MONITORED, true), [OF_PRODUCTION[2]]);
    });

    it("accepts a storage class that only volumes name", async () => {
        const items = [{ spec: { storageClassName: "manual" } }];
        server.answer = (request) => (request.line.endsWith("/persistentvolumes") ? { items } : bare(request));
        assert.deepEqual(await create({ storageClass: "manual" }), []);
    });

    it("takes no other answer for evidence", async () => {
        for (const answer of [failure(403, "Forbidden"), failure(503, "ServiceUnavailable")]) {
            server.answer = () => answer;
            assert.deepEqual(await create({ ...PRODUCTION, storageClass: "fast" }), []);
        }
        assert.equal(waitedSeconds, 0);
    });

    it("starts as soon as they appear", async () => {
        server.answer = (request) => (waitedSeconds < 3 ? bare(request) : {});
        assert.deepEqual([await create({ backup }), waitedSeconds], [[], 3]);
    });

    it("is only warned of those that the update can do without", async () => {
        const args = { backup: { ...backup, check: "off" as const }, imagePullSecrets: ["pull"] };
        assert.deepEqual(await create(args), [OF_PRODUCTION[1], "imagePullSecrets: Secret pull"]);
    });

    it("is only warned if it restores or keeps volumes", async () => {
        for (const data of [
            { recoverSnapshot: "backup:latest" },
            { recoverStore: { s3: backup.s3 } },
            { initialClusterToken: "token" },
        ]) {
            assert.deepEqual(await create({ ...PRODUCTION, ...data }), OF_PRODUCTION);
        }
        assert.equal(waitedSeconds, 0);
    });

    it("is told how to restore without a client's namespace and the operator", async () => {
        server.answer = (request) => (request.line.includes("/secrets/") ? {} : bare(request));
        assert.match(await refusal(PRODUCTION), /pulumi config set recoverSnapshot backup:latest && pulumi up$/);
    });

    it("leaves out an Output in a preview, but not its neighbors", async () => {
        const s3 = { ...backup.s3, bucket: unknownOutput<string>() };
        const args = { backup: { ...backup, s3 }, rootPasswordSecret: pulumi.output("root") };
        assert.deepEqual(await create(args, true), [OF_PRODUCTION[1]]);
        assert.deepEqual(named(await refusal({ rootPasswordSecret: pulumi.output("root") })), [
            "rootPasswordSecret: Secret root",
        ]);
    });

    it("does not wait for a child of the component", async () => {
        const addSecret = (parent: EtcdCluster) =>
            new k8s.core.v1.Secret("keys", { metadata: { name: "etcd-store" } }, { parent });
        assert.deepEqual(await create({ backup }, false, addSecret), []);
    });

    it("is refused a name that leaves no room for backups, unless its volumes have that name", async () => {
        for (const length of [46, 52]) {
            const name = "x".repeat(length);
            assert.match(await refusal({ name, preflightChecks: false }), /name has \d+ characters.* at most 45/);
            await create({ name, initialClusterToken: "token" });
        }
        await create({ name: "x".repeat(45) });
    });
});
