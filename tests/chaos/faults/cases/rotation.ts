/** Rotation of the root password and the JWT signing key under load. */
import assert from "node:assert/strict";
import { randomBytes } from "crypto";

import { EtcdView } from "../../../support/e2e/etcd";
import { killContainer } from "../../../support/e2e/faults";
import { login, readPrefix } from "../../../support/shell/client";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { mountedOf, secretOf } from "../mounted";
import { podOf, restarted } from "../pods";
import { allUpdated, unexplained, watched } from "../rollouts";

export const ROTATION: Case[] = [
    {
        id: "32c",
        title: "the key that signs login tokens is rotated",
        injected: "jwtKeyGeneration changed, pulumi up",
        settings: { replicas: 3, authTokenType: "jwt" },
        run: async (world) => {
            const token = await login(world.view.endpoint, world.view.password);
            const name = await mountedOf(world, "jwt-key");
            const before = await secretOf(world, name);
            await world.stack.configureAt("jwtKeyGeneration", name.endsWith("-1") ? "2" : "1");
            const { fewest, restarts } = await watched(world, () => world.stack.upped());
            await allUpdated(world);
            assert.equal(fewest, world.replicas - 1, "members did not restart one at a time");
            assert.notEqual(await secretOf(world, await mountedOf(world, "jwt-key")), before);
            assert.equal(await secretOf(world, name), "", "the old key still exists");
            const fresh = await login(world.view.endpoint, world.view.password);
            for (const pod of await world.view.pods()) {
                const url = world.view.urlOf(pod);
                await readPrefix(url, "none/", fresh);
                await assert.rejects(readPrefix(url, "none/", token), /invalid auth token/);
            }
            await world.kept();
            // A client whose token is rejected logs in and retries. That happens to a pinned client after its member
            // restarts, and to a client of the Service whenever it reaches a member with the other key.
            const { failures, figures } = world.load;
            const { balanced, pinned } = figures.renewed;
            const outside = unexplained(failures, restarts);
            const what = JSON.stringify({ outside, restarts });
            assert.deepEqual(outside, [], `operations failed outside the restarts: ${what}`);
            const refused = failures.filter(({ reason }) => /auth token/.test(reason));
            assert.deepEqual(refused, [], `operations failed because of their token: ${JSON.stringify(refused)}`);
            assert.ok(balanced > 0 && pinned > 0, `${balanced} and ${pinned} tokens were refused`);
            return `${balanced} operations through the client Service and ${pinned} pinned to a member were retried with a new token, and none failed because of its token`;
        },
    },
    {
        id: "36b",
        title: "the root password is rotated, and the leader is killed as soon as the new password works",
        injected:
            "rootPassword and previousRootPassword changed, pulumi up; SIGKILL to all processes of the leader's container",
        run: async (world) => {
            const { stack } = world;
            const [before, password] = [world.view.password, randomBytes(16).toString("hex")];
            // Find the leader first, while the view's password still works.
            const leader = await world.view.leader();
            await stack.configureSecret("rootPassword", password);
            await stack.configureSecret("previousRootPassword", before);
            world.addPassword(password);
            const opens = () => login(world.view.endpoint, password).catch(() => undefined);
            await Promise.all([
                stack.upped(),
                waitFor("the new password to work", opens, { limit: 300, interval: 300 }).then(async () => {
                    const { containerId, restarts } = await podOf(world, leader);
                    killContainer(containerId);
                    await restarted(world, leader, restarts);
                }),
            ]);
            world.view = await EtcdView.of(stack);
            assert.equal(world.view.password, password);
            for (const url of world.view.endpoints) {
                await readPrefix(url, "none/", await login(url, password));
                await assert.rejects(login(url, before), /authentication failed/);
            }
            const { failures, figures } = world.load;
            // A login can also fail because the leader is gone, like any other request.
            const refused = failures.filter(({ reason }) => /authentication failed|auth token|auth store/.test(reason));
            assert.deepEqual(refused, [], `operations failed because of their login: ${JSON.stringify(refused)}`);
            const { balanced, pinned } = figures.renewed;
            assert.ok(balanced > 0 && pinned > 0, "the rotation did not affect both kinds of client");
            await stack.unset("previousRootPassword");
            await stack.upped();
            await world.kept();
            return `${balanced + pinned} operations were retried with a new token, and none failed because of its token or password`;
        },
    },
];
