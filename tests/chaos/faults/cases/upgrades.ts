/** Upgrades and downgrades etcd across the supported minor versions, one minor version and one member at a time. */
import assert from "node:assert/strict";

import { IMAGES, otherTag } from "../../../../tools/dev-cluster/kubernetes/images";
import { ETCD, OTHER_ETCDS } from "../../../../tools/toolchain/pins";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { nameOf } from "../pods";
import { allUpdated, watched } from "../rollouts";
import type { World } from "../world";

const [OLDEST, ...LATER] = [...Object.keys(OTHER_ETCDS), ETCD].sort() as [string, ...string[]];
const minorOf = (version: string) => version.split(".").slice(0, 2).join(".");

/** Waits until every member runs `version` and the cluster version is its minor version. */
async function runs({ view }: World, version: string): Promise<void> {
    const expected = { etcdserver: version, etcdcluster: `${minorOf(version)}.0` };
    for (const url of view.endpoints) {
        // The leader raises the cluster version once all members have reported theirs.
        const look = async () => {
            const { etcdserver, etcdcluster } = (await (await fetch(`${url}/version`)).json()) as typeof expected;
            assert.deepEqual({ etcdserver, etcdcluster }, expected);
            return true;
        };
        await waitFor(`${url} to run ${version}`, look);
    }
}

const unavailable = () =>
    process.env.TEST_OTHER_ETCDS === "yes" ? undefined : "needs other etcd versions, built from their Go modules";

/** The downgrade path, as far as etcd supports one. */
const BACK = [...Object.keys(OTHER_ETCDS), ETCD]
    .sort()
    .reverse()
    .filter((version) => minorOf(version) !== minorOf(OLDEST));

export const UPGRADES: Case[] = [
    {
        id: "34",
        title: `etcd is upgraded from ${[OLDEST, ...LATER].map(minorOf).join(" to ")}`,
        injected: `version ${[OLDEST, ...LATER].join(", ")}, each with pulumi up`,
        alone: true,
        // `version` names the lowest supported patch, but the image is older: no patch that recent is published as a Go
        // module.
        settings: {
            replicas: 3,
            version: "3.4.42",
            allowVulnerableVersion: "true",
            image: IMAGES[otherTag(OLDEST)]!.name,
        },
        unavailable,
        run: async (world) => {
            await runs(world, OLDEST);
            const steps: string[] = [];
            // The running version may be vulnerable; only the requested version is checked.
            await world.stack.unset("image");
            await world.stack.unset("allowVulnerableVersion");
            for (const version of LATER) {
                const begin = Date.now();
                const leader = nameOf(world, await world.view.leader());
                await world.stack.configure({ version });
                const { fewest, order } = await watched(world, () => world.stack.upped());
                await allUpdated(world);
                assert.equal(fewest, world.replicas - 1, "members did not restart one at a time");
                assert.deepEqual([order.length, order.at(-1)], [world.replicas, leader], order.join(", "));
                await runs(world, version);
                await world.kept();
                steps.push(`${minorOf(version)} in ${Math.round((Date.now() - begin) / 1000)} s`);
            }
            return steps.join(", ");
        },
    },
    {
        id: "34b",
        title: `etcd is downgraded from ${BACK.map(minorOf).join(" to ")}`,
        injected: `allowDowngrade, and version ${BACK.join(", ")}, each with pulumi up`,
        alone: true,
        settings: { replicas: 3, version: BACK[0]! },
        unavailable,
        run: async (world) => {
            await runs(world, BACK[0]!);
            const [, ...older] = BACK;
            await world.stack.configure({ version: older[0]! });
            const refused = await world.stack.up();
            assert.match(refused.text, /this is a downgrade.*set allowDowngrade to true/s);
            await world.stack.configure({ allowDowngrade: "true" });
            const steps: string[] = [];
            for (const version of older) {
                const begin = Date.now();
                await world.stack.configure({ version });
                await world.stack.upped();
                await allUpdated(world);
                await runs(world, version);
                await world.kept();
                steps.push(`${minorOf(version)} in ${Math.round((Date.now() - begin) / 1000)} s`);
            }
            return steps.join(", ");
        },
    },
];
