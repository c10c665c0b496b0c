// The root password, the token key and the cluster token.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { registerCluster, rolloutTrigger, variablesOf } from "../../support/unit/component";
import { valueOf } from "../../support/unit/mocks";

describe("the credentials", () => {
    it("include a generated root password that appears only in its Secret", async () => {
        const [cluster, registered] = await registerCluster();
        assert.equal(await pulumi.isSecret(cluster.rootPassword), true);
        assert.equal(await pulumi.isSecret(cluster.endpoint), false);
        const password = (await valueOf(cluster.rootPassword))!;
        const { inputs } = registered.find(({ type, name }) => /Secret$/.test(type) && name === "etcd-root-password")!;
        const data = JSON.stringify(inputs);
        assert.ok(data.includes(Buffer.from(password).toString("base64")));
        const others = registered.filter((each) => !/Secret$|RandomPassword$/.test(each.type));
        assert.ok(others.every((each) => !JSON.stringify(each).includes(password)));
    });

    it("use the user's root password Secret without reading it", async () => {
        const [cluster, registered] = await registerCluster({ rootPasswordSecret: "mine" });
        assert.equal(await valueOf(cluster.rootPassword), undefined);
        assert.equal(await valueOf(cluster.rootPasswordSecret), "mine");
        assert.deepEqual(
            registered.filter(({ name }) => name === "etcd-root-password"),
            [],
            "no password is generated",
        );
        for (const type of ["StatefulSet", "Job"]) {
            const { inputs } = registered.find((each) => each.type.endsWith(`:${type}`))!;
            const { volumes } = (
                inputs.spec as { template: { spec: { volumes: { name: string; secret?: object }[] } } }
            ).template.spec;
            const { secret } = volumes.find(({ name }) => name === "root-password")!;
            assert.deepEqual(secret, { secretName: "mine", defaultMode: 0o440 }, type);
        }
    });

    it("reach members and Jobs with the Secret's key and the auth setting, unless those are the defaults", async () => {
        const [, plain] = await registerCluster();
        const [, changed] = await registerCluster({
            auth: false,
            rootPasswordSecret: "mine",
            rootPasswordSecretKey: "root",
        });
        for (const kind of ["StatefulSet", "Job"] as const) {
            const found = [plain, changed]
                .map((each) => variablesOf(each, kind))
                .map(({ AUTH, PASSWORD_KEY }) => [AUTH, PASSWORD_KEY]);
            assert.deepEqual(
                found,
                [
                    [undefined, undefined],
                    ["off", "root"],
                ],
                kind,
            );
        }
    });

    it("keep both passwords in the Secret during a rotation, which triggers a rollout", async () => {
        const rotation = { rootPassword: "after-7d1!", previousRootPassword: "before 7d1!" };
        const [, registered] = await registerCluster(rotation);
        const { inputs } = registered.find(({ type, name }) => /Secret$/.test(type) && name === "etcd-root-password")!;
        const text = JSON.stringify(inputs);
        for (const password of Object.values(rotation)) {
            assert.ok(text.includes(Buffer.from(password).toString("base64")));
        }
        // The component records both passwords as secret inputs.
        const others = registered.filter(({ type }) => !/Secret$|:EtcdCluster$/.test(type));
        assert.ok(others.every((each) => !JSON.stringify(each).includes("7d1!")));
        const first = await rolloutTrigger(rotation);
        assert.notEqual(await rolloutTrigger({}), first);
        assert.notEqual(await rolloutTrigger({ ...rotation, rootPassword: "yet-another" }), first);
        assert.equal(await rolloutTrigger({ rootPassword: "given password" }), await rolloutTrigger({}));
    });

    it("have one Secret per token key generation, named in the pod template", async () => {
        const keyOf = async (args: EtcdClusterArgs) => {
            const [, registered] = await registerCluster(args);
            const named = (kind: string) =>
                registered.filter(({ type, name }) => type.endsWith(kind) && name.startsWith("etcd-jwt-key"));
            const set = registered.find(({ type }) => type.endsWith(":StatefulSet"))!;
            const [, mounted] = /"secretName":"([^"]*jwt-key[^"]*)"/.exec(JSON.stringify(set.inputs))!;
            return [...named(":Secret"), ...named(":RandomPassword")].map(({ name }) => name).concat(mounted!);
        };
        const names = (end: string) => [`etcd-jwt-key${end}`, `etcd-jwt-key${end}`, `infra-etcd-cluster-jwt-key${end}`];
        assert.deepEqual(await keyOf({}), names(""));
        assert.deepEqual(await keyOf({ jwtKeyGeneration: 7 }), names("-7"));
    });

    it("are not generated if the user supplies them", async () => {
        const [cluster, registered] = await registerCluster({
            rootPassword: "given password",
            initialClusterToken: "given",
        });
        const random = registered.filter(({ type }) => type.startsWith("random:"));
        assert.deepEqual(
            random.map(({ name }) => name),
            ["etcd-jwt-key"],
        );
        assert.equal(await valueOf(cluster.rootPassword), "given password");
        assert.equal(await pulumi.isSecret(cluster.rootPassword), true);
        const set = registered.find(({ type }) => type === "kubernetes:apps/v1:StatefulSet")!;
        assert.match(JSON.stringify(set.inputs), /"INITIAL_CLUSTER_TOKEN","value":"given"/);
    });
});
