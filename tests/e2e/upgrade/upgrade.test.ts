// A running stack of each stored format is upgraded to this checkout under load. Needs the history of the repository.
import assert from "node:assert/strict";

import {
    DEFAULT_IMAGES,
    ETCD_REPOSITORY,
    FORMAT_5_IMAGES,
    FORMAT_8_IMAGES,
} from "../../../components/etcd-cluster/settings/formats/default-images";
import { CHECKOUT } from "../../../tools/support/paths";
import { collect } from "../../../tools/support/run";
import { allUpdated, watched } from "../../chaos/faults/rollouts";
import { World } from "../../chaos/faults/world";
import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes, restoreLatest } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { followVersionRefusal, FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { EtcdView } from "../../support/e2e/etcd";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";
import { login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

/** Whether the upgrade changes the members' scripts, and so their pod template. */
async function restartsMembers(commit: string): Promise<boolean> {
    const scripts = ["lib", "member", "etcdctl.sh", "members.sh"].map(
        (each) => `components/etcd-cluster/scripts/${each}`,
    );
    return (await collect(["git", "diff", "--quiet", commit, "--", ...scripts], { cwd: CHECKOUT })).status !== 0;
}

/** Early formats name busybox without its registry, and kubectl prints the images in no fixed order. */
async function readImages(stack: EtcdStack): Promise<Set<string>> {
    const images = await stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={..image}");
    return new Set(images.replaceAll("docker.io/library/", "").split(" "));
}

/** A sidecar that relies on the token that Kubernetes mounts automatically. */
const SIDECAR = {
    name: "sidecar",
    image: DEFAULT_IMAGES.kubectl,
    command: ["/bin/kubectl", "proxy"],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
};

async function assertSidecarsHaveToken({ stack, view }: World): Promise<void> {
    const request = ["/bin/kubectl", "get", "statefulset", stack.name, "-o", "name"];
    for (const { name } of await view.pods()) {
        const answer = await stack.kubectl("exec", name, "-c", SIDECAR.name, "--", ...request);
        assert.equal(answer, `statefulset.apps/${stack.name}`);
    }
}

describe("an upgrade of the program", () => {
    for (const [format, commit] of Object.entries(FORMATS)) {
        it(`from format ${format} restarts one member at a time, and keeps members, data and every write`, async () => {
            const hasSidecar = Number(format) >= 6;
            const settings = { replicas: 3, ...(hasSidecar && { pod: { containers: [SIDECAR] } }) };
            const world = await World.make(settings, await programOf(commit));
            const { stack, view } = world;
            stack.previews = true;
            try {
                const hash = await hashOfData(view);
                const before = await readImages(stack);
                stack.programIs(undefined);
                if (Number(format) <= 5) {
                    await followVersionRefusal(stack);
                    before.delete(`${ETCD_REPOSITORY}:v${FORMAT_5_IMAGES.version}`);
                    before.add(`${ETCD_REPOSITORY}:v${FORMAT_8_IMAGES.version}`);
                }
                await world.judged(`format-${format}`, false, async () => {
                    const { fewest, order, restarts } = await watched(world, () => stack.upped());
                    assert.deepEqual([fewest, order.length], (await restartsMembers(commit)) ? [2, 3] : [3, 0]);
                    if (hasSidecar) {
                        assert.equal(restarts.length, order.length, "no member may restart twice");
                        await assertSidecarsHaveToken(world);
                    }
                    await allUpdated(world);
                    await world.kept();
                });
                assert.equal(await hashOfData(view), hash);
                assert.deepEqual(await readImages(stack), before, "only the user may change an image");
                const isJwt = (await login(view.endpoint, view.password)).startsWith("eyJ");
                assert.equal(isJwt, Number(format) < 3, "the stack must keep its token type");
                assert.deepEqual(changed(await stack.upped()), {});
            } catch (error) {
                throw new Error(`${(error as Error).stack}\n${await stack.report()}`);
            } finally {
                await stack.remove();
            }
        });
    }

    for (const [from, to] of [
        [1, 3],
        [3, 1],
    ] as const) {
        it(`scales a stack that format 4 created and never updated from ${from} to ${to}`, () =>
            EtcdStack.with({ replicas: from }, async (stack) => {
                stack.programIs(await programOf(FORMATS[4]));
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, 1);

                stack.programIs(undefined);
                stack.previews = true;
                await followVersionRefusal(stack);
                await stack.configure({ replicas: to });
                await stack.upped();
                await view.complete(to);
                assert.equal(await hashOfData(view), hash);
                const allowed = () => stack.kubectl("get", "pdb", "-o", "jsonpath={..disruptionsAllowed}");
                await waitFor("the budget to allow one eviction", async () => (await allowed()) === "1");
            }));
    }

    it("does not repeat a restore that format 6 has finished, although it is still requested", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 1 }, async (stack) => {
                stack.programIs(await programOf(FORMATS[6]));
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: bucket.backup });
                await stack.upped();
                await backUp(stack, "first");
                await loseAllVolumes(stack);
                await stack.configureAll({ recoverFrom: 0, recoverSnapshot: "backup:latest" });
                await stack.upped();
                const view = await EtcdView.of(stack);
                await view.settled(1);
                const clusterId = await view.clusterId();
                const hash = await seed(view, 1);

                stack.programIs(undefined);
                stack.previews = true;
                await stack.upped();
                await view.settled(1);
                assert.deepEqual([await view.clusterId(), await hashOfData(view)], [clusterId, hash]);
            }),
        ));

    it("restores a backup that format 7 took", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 1 }, async (stack) => {
                stack.programIs(await programOf(FORMATS[7]));
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: bucket.backup });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, 2);
                await backUp(stack, "before-upgrade");

                stack.programIs(undefined);
                stack.previews = true;
                await stack.upped();
                await loseAllVolumes(stack);
                await restoreLatest(stack);
                assert.equal(await hashOfData(view), hash);
            }),
        ));

    it("restores a backup that format 3 took", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 1 }, async (stack) => {
                stack.previews = true;
                // Format 3 needs a PodTemplate for backups, which a namespace's admin may not create.
                await makeClusterAdmin(stack.namespace);
                stack.programIs(await programOf(FORMATS[3]));
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: bucket.backup });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, 2);
                await backUp(stack, "before-upgrade");

                stack.programIs(undefined);
                await followVersionRefusal(stack);
                await stack.upped();
                await loseAllVolumes(stack);
                await restoreLatest(stack);
                assert.equal(await hashOfData(view), hash);
            }),
        ));
});
