/** TLS is turned on and off, and its source changed, under load. */
import assert from "node:assert/strict";

import { resolve } from "../../../../components/etcd-cluster/settings/options/resolve";
import { servedTo } from "../../../support/certificates";
import { membersSentASnapshot } from "../../../support/e2e/busy-client";
import { seed } from "../../../support/e2e/data";
import { EtcdView } from "../../../support/e2e/etcd";
import { kubectlWith } from "../../../support/e2e/kubectl";
import { runbook, typed, typedUntilPause } from "../../../support/runbook";
import { call, login } from "../../../support/shell/client";
import { TestCa } from "../../../support/shell/tls";
import { trust } from "../../../support/trust";
import type { Case } from "../case";
import { upWithLeaderKilled, upWithPulumiKilled, upWithRolloutKilled } from "../interrupts";
import { podInstances } from "../pods";
import { allUpdated, watched } from "../rollouts";
import type { World } from "../world";

async function peerSchemes({ view }: World): Promise<string[]> {
    const answer = await call(view.endpoint, "cluster/member/list", {}, await login(view.endpoint, view.password));
    return (answer.members as { peerURLs: string[] }[]).map(({ peerURLs }) => new URL(peerURLs.join()).protocol);
}

/** Creates the Secret `mine` with a certificate from a new CA, which the clients then trust. */
async function createOwnSecret({ stack: { namespace } }: World): Promise<TestCa> {
    const ca = await TestCa.make();
    const stringData = await ca.issue(resolve({ namespace }));
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "mine", namespace }, stringData };
    await kubectlWith(JSON.stringify(secret), "create", "-f", "-");
    trust("the user's CA", ca.pem);
    return ca;
}

export const TLS_MIGRATION: Case[] = [
    {
        id: "81",
        title: "TLS is turned on as the manual says",
        injected: "etcd-cluster migrate tls with 200 MB of data",
        settings: { replicas: 3, tls: "off" },
        alone: true,
        run: async (world) => {
            const { stack } = world;
            await seed(world.view, 180);
            await stack.configure({ tls: "generated" });
            assert.match((await stack.preview()).text, /in one step[^]*tlsMigration.stage prepare/);
            await stack.configure({ tls: "off" });

            const [migrate] = runbook("Change TLS on a running cluster", "docs/tls-and-secrets.md") as [string];
            const stage = () => typedUntilPause(stack, migrate);
            const plain = world.view;
            const first = await watched(world, () => stage().then(stage));
            assert.deepEqual(await peerSchemes(world), ["https:", "https:", "https:"]);
            assert.ok((await membersSentASnapshot(world.view)) > 0, "the load was too light");
            assert.match((await stack.preview()).text, /bypasses client certificates/);

            // The load has used HTTP until now.
            world.view = await EtcdView.of(stack);
            assert.match(world.view.endpoint, /^https:/);
            const last = await watched(world, () => typed(stack, migrate));
            for (const url of plain.endpoints) {
                await assert.rejects(login(url, plain.password));
            }
            assert.deepEqual([first.fewest, last.fewest], [2, 2]);
            assert.ok(world.load.figures.gap <= 1500, `the write gap was ${world.load.figures.gap} ms`);
            await world.kept();
        },
    },
    {
        id: "81b",
        title: "the source of the certificates changes, with a fault in each stage",
        injected:
            "from generated to secret: a missing Secret; SIGKILL to pulumi; the rollout's pod killed; the leader killed",
        settings: { replicas: 3 },
        alone: true,
        run: async (world) => {
            const { stack } = world;
            const instances = await podInstances(world);
            await stack.configure({
                tls: "secret",
                tlsSecret: "mine",
                tlsMigration: { stage: "prepare", from: "generated" },
            });
            assert.match((await stack.up()).text, /Secret mine does not exist/);
            assert.deepEqual(await podInstances(world), instances);
            await allUpdated(world);

            const ca = await createOwnSecret(world);
            await upWithPulumiKilled(world);
            await stack.resumeUp();

            await stack.configureAt("tlsMigration.stage", "switch");
            await upWithRolloutKilled(world);
            await stack.unset("tlsMigration");
            assert.match((await stack.preview()).text, /cannot go to the next stage yet/);
            await stack.configure({ tlsMigration: { stage: "switch", from: "generated" } });
            await stack.upped();

            await stack.unset("tlsMigration");
            await upWithLeaderKilled(world);
            await Promise.all(world.view.endpoints.map((url) => servedTo(ca.pem, url)));
            assert.equal(await stack.kubectl("get", "secret", `${stack.name}-tls`, "--ignore-not-found"), "");
            await world.kept();
        },
    },
    {
        id: "81c",
        title: "TLS is turned off by going back through the stages",
        injected: "the stages switch and prepare from off, then tls off, each with pulumi up",
        settings: { replicas: 3 },
        alone: true,
        run: async (world) => {
            const { stack } = world;
            const secure = world.view;
            for (const stage of ["switch", "prepare"]) {
                await stack.configure({ tlsMigration: { stage, from: "off" } });
                assert.equal((await watched(world, () => stack.upped())).fewest, 2);
            }
            world.view = await EtcdView.of(stack);
            assert.deepEqual(await peerSchemes(world), ["http:", "http:", "http:"]);

            await stack.unset("tlsMigration");
            await stack.configure({ tls: "off" });
            assert.equal((await watched(world, () => stack.upped())).fewest, 2);
            await assert.rejects(login(secure.endpoint, secure.password));
            await world.kept();
        },
    },
    {
        // With 81b, each of the three faults strikes each of the three stages.
        id: "81d",
        title: "TLS is turned on with the user's Secret and then moves to generated certificates, with a fault in each stage",
        injected: "in both migrations: SIGKILL to pulumi, the rollout's pod killed and the leader killed",
        settings: { replicas: 3, tls: "off" },
        alone: true,
        run: async (world) => {
            const { stack } = world;
            await createOwnSecret(world);
            await stack.configure({
                tls: "secret",
                tlsSecret: "mine",
                tlsMigration: { stage: "prepare", from: "off" },
            });
            await upWithLeaderKilled(world);
            await stack.configureAt("tlsMigration.stage", "switch");
            await upWithPulumiKilled(world);
            await stack.resumeUp();
            world.view = await EtcdView.of(stack);
            await stack.unset("tlsMigration");
            await upWithRolloutKilled(world);
            await stack.upped();
            assert.deepEqual(await peerSchemes(world), ["https:", "https:", "https:"]);

            await stack.unset("tlsSecret");
            await stack.configure({
                tls: "generated",
                tlsMigration: { stage: "prepare", from: "secret", secret: "mine" },
            });
            await upWithRolloutKilled(world);
            await stack.upped();
            const bundle = ["/toolbox/cat", "/state/trusted.crt"];
            trust("both CAs", await stack.kubectl("exec", `${stack.name}-0`, "-c", "etcd", "--", ...bundle));
            await stack.configureAt("tlsMigration.stage", "switch");
            await upWithLeaderKilled(world);
            await stack.unset("tlsMigration");
            await upWithPulumiKilled(world);
            await stack.resumeUp();
            const { caCert } = await stack.outputs();
            await Promise.all(world.view.endpoints.map((url) => servedTo(caCert as string, url)));
            await world.kept();
        },
    },
];
