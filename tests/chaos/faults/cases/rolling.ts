/** Pod template changes. Members restart one at a time, the leader last, and an unhealthy member blocks the rollout. */
import assert from "node:assert/strict";

import { daemons, etcdOf, frozen } from "../../../support/e2e/processes";
import { login, readPrefix } from "../../../support/shell/client";
import { repeatDuring, sleep, waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { loseDisk, nameOf, podOf } from "../pods";
import { otherScripts, Revisions } from "../revisions";
import { allUpdated, watched } from "../rollouts";
import type { World } from "../world";

/** The contents of the cluster's Secrets, including the root password and the JWT signing key. */
const secrets = ({ stack }: World) =>
    stack.kubectl("get", "secret", "-l", `k8s-app=${stack.name}`, "-o", "jsonpath={.items[*].data}");

let changes = 0;

/** Makes a harmless change to the pod template. */
const change = async ({ stack }: World) => {
    await stack.configureAt("resources.requests.cpu", `${100 + ++changes}m`);
    await stack.configureAt("resources.limits.memory", "1Gi");
};

export const ROLLING: Case[] = [
    {
        id: "32",
        core: true,
        title: "a rollout restarts all members",
        injected: "resources changed, pulumi up",
        run: async (world) => {
            await change(world);
            const leader = nameOf(world, await world.view.leader());
            const { fewest, order } = await watched(world, () => world.stack.upped());
            await allUpdated(world);
            assert.equal(fewest, world.replicas - 1, "members did not restart one at a time");
            assert.equal(order.at(-1), leader, `the leader did not restart last: ${order.join(", ")}`);
            await world.kept();
        },
    },
    {
        id: "32b",
        title: "an outdated pod is lost halfway through a rollout",
        injected:
            "scripts and resources changed, pulumi up; when the first pod is new and Ready, kubectl delete pod --force of an outdated one",
        run: async (world) => {
            const revisions = new Revisions(world);
            const old = await revisions.look();
            const kept = await secrets(world);
            assert.match(kept, /password.*jwt-key|jwt-key.*password/);
            await change(world);
            world.stack.programIs(otherScripts());
            const rolling = world.stack.upped();
            // Defer a rollout failure, so that the assertions during the rollout are reported first.
            rolling.catch(() => undefined);
            const now = await revisions.until("the first new pod", async (names) => {
                const ready = (await world.view.pods()).filter((pod) => pod.ready);
                return names.some((name) => !old.includes(name)) && ready.length === 3;
            });
            const lost = now.findIndex((name) => old.includes(name));
            assert.notEqual(lost, -1, "the rollout had already finished");
            await world.stack.kubectl("delete", "pod", nameOf(world, lost), "--grace-period=0", "--force");
            await revisions.runsItsOwn(lost);
            await repeatDuring(
                () => rolling,
                200,
                () => revisions.look(),
            );
            await allUpdated(world);
            await world.kept();
            assert.equal(await secrets(world), kept, "the password or the signing key has changed");
            // The members forgot their tokens when they restarted, but a new one must work on all of them.
            const token = await login(world.view.endpoint, world.view.password);
            for (const pod of await world.view.pods()) {
                await readPrefix(world.view.urlOf(pod), "none/", token);
            }
            world.stack.programIs(undefined);
        },
    },
    {
        id: "33",
        title: "a rollout starts while a member hangs",
        injected: "SIGSTOP to etcd of ordinal 0 (liveness brings it back), resources changed, pulumi up",
        run: async (world) => {
            const { containerId, uid } = await podOf(world, 0);
            process.kill(etcdOf(containerId), "SIGSTOP");
            await change(world);
            // Kubernetes reports the pod as Ready for a few more seconds, but the rollout checks the member directly.
            const { fewest, order } = await watched(world, () => world.stack.upped());
            await allUpdated(world);
            assert.ok(fewest >= world.replicas - 1, `${fewest} pods were Ready, with one broken from the beginning`);
            assert.notEqual((await podOf(world, 0)).uid, uid, order.join());
            await world.kept();
        },
    },
    {
        id: "33b",
        title: "a rollout starts while a member waits for its disk",
        injected: "SIGSTOP to the volume driver, the disk of ordinal 0 deleted, resources changed, pulumi up",
        run: async (world) => {
            const { stack } = world;
            const others = async () => (await world.view.pods()).filter(({ name }) => name !== nameOf(world, 0));
            const job = () =>
                stack.kubectl("get", "job", `${stack.name}-rollout`, "-o", "jsonpath={.metadata.uid} {.status.active}");
            const [before, [earlier]] = [await others(), (await job()).split(" ")];
            const isRunning = async () => {
                const [uid, active] = (await job()).split(" ");
                return uid !== earlier && active === "1";
            };
            await change(world);
            const { fewest } = await watched(world, async () => {
                let rolling: Promise<unknown> | undefined;
                await frozen(daemons("volume-driver"), async () => {
                    await loseDisk(world, 0);
                    rolling = stack.upped();
                    await Promise.race([rolling, waitFor("the rollout", isRunning, { limit: 300, interval: 2000 })]);
                    await sleep(30_000);
                    const pvc = ["pvc", `datadir-${nameOf(world, 0)}`, "-o", "jsonpath={.status.phase}"];
                    assert.equal(await stack.kubectl("get", ...pvc), "Pending");
                    assert.deepEqual(await others(), before, "a member was restarted while another had no disk");
                });
                await rolling;
            });
            assert.ok(fewest >= world.replicas - 1, `only ${fewest} pods were Ready`);
            await allUpdated(world);
        },
    },
    {
        id: "35",
        core: true,
        title: "a template that cannot start is rolled out and reverted",
        injected:
            "changed scripts and a CPU request that fits no node, pulumi up killed 30 s after the first pod is Pending; then both reverted, pulumi up",
        alone: true,
        run: async (world) => {
            const before = await world.view.pods();
            const revisions = new Revisions(world);
            await revisions.look();
            await world.stack.configureAt("resources.requests.cpu", "1000");
            world.stack.programIs(otherScripts());
            const waits = async () => (await world.view.pods()).some(({ node }) => node === "");
            const { fewest } = await watched(world, () =>
                world.stack.upUntil(async () => {
                    await waitFor("an unschedulable pod", waits, { limit: 300, interval: 500 });
                    await sleep(30_000);
                }),
            );
            assert.equal(fewest, world.replicas - 1);
            const broken = (await world.view.pods()).filter(({ ready }) => !ready);
            assert.equal(broken.length, 1, "the bad revision did not stop at the first member");
            await revisions.look();
            world.stack.programIs(undefined);
            await world.stack.unset("resources");
            await world.stack.resumeUp();
            await allUpdated(world);
            const after = await world.view.pods();
            const same = after.filter(({ uid }) => before.some((pod) => pod.uid === uid));
            assert.equal(same.length, world.replicas - 1, "healthy members were restarted");
            await revisions.runsItsOwn(after.findIndex(({ uid }) => !before.some((pod) => pod.uid === uid)));
            await world.kept();
        },
    },
    {
        id: "61b",
        title: "a blocked rollout times out even though another pod's readiness flaps",
        injected:
            "a CPU request that fits no node, with a rollout timeout of 60 s; meanwhile a healthy member's etcd is repeatedly stopped until its pod is unready, and continued until it is Ready",
        alone: true,
        run: async (world) => {
            const before = await world.view.pods();
            await world.stack.configureAt("resources.requests.cpu", "1000");
            world.stack.programIs(
                otherScripts("rollout/rollout.sh", (text) =>
                    text.replace(
                        "NO_PROGRESS_SECONDS=${NO_PROGRESS_SECONDS:-600}",
                        "NO_PROGRESS_SECONDS=${NO_PROGRESS_SECONDS:-60}",
                    ),
                ),
            );
            let ended = false;
            const rolling = world.stack.up().finally(() => (ended = true));
            const isPending = ({ node }: { node: string }) => node === "";
            await waitFor("an unschedulable pod", async () => (await world.view.pods()).some(isPending), {
                limit: 300,
                interval: 500,
            });
            const pending = (await world.view.pods()).find(isPending)!;
            const flapping = before.find(({ name }) => name !== pending.name)!;
            const until = async (ready: boolean) => {
                const isSo = async () =>
                    (await world.view.pods()).some((pod) => pod.uid === flapping.uid && pod.ready === ready);
                await waitFor(`a pod that is ${ready ? "" : "not "}Ready`, async () => ended || (await isSo()), {
                    limit: 120,
                });
            };
            const begin = Date.now();
            // Five times the rollout's timeout.
            while (!ended && Date.now() - begin < 300_000) {
                await frozen([etcdOf(flapping.containerId)], () => until(false));
                await until(true);
            }
            assert.ok(ended, "the rollout did not time out");
            const outcome = await rolling;
            assert.equal(outcome.ok, false);
            assert.match(outcome.text, /gave up/);
            const same = (await world.view.pods()).filter(({ uid }) => before.some((pod) => pod.uid === uid));
            assert.equal(same.length, world.replicas - 1, "healthy members were restarted");
            await world.stack.unset("resources");
            world.stack.programIs(undefined);
            await world.stack.upped();
            await allUpdated(world);
            await world.kept();
            return `it gave up after ${Math.round((Date.now() - begin) / 1000)} s`;
        },
    },
];
