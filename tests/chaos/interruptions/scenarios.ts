/** The scenarios to interrupt. Each prepares a cluster and then triggers one procedure of the scripts. */
import * as fs from "fs";

import type { World } from "./world";

export interface Scenario {
    /** A short, stable ID that names the scenario in the report and for `--grep`. */
    id: string;
    title: string;
    /** The initial cluster size. Consecutive scenarios of the same size share a cluster. */
    size: number;
    /** The final number of members, if it differs from `size`. */
    becomes?: number;
    /** The ID of an overlapping scenario. Its points are not repeated in this one. */
    besides?: string;
    /** Skips the points before the first match, because another scenario covers them. */
    from?: RegExp;
    /** Whether `npm test` runs a sample of its points. */
    inSample?: boolean;
    /** The ordinals that may be killed. */
    struck: number[];
    /** Brings the cluster to the scenario's initial state. */
    prepare(world: World): Promise<void>;
    /** Whether clients stop first, because a cluster that loses its quorum may lose its last acknowledged writes. */
    quiet?: boolean;
    /** Runs the scenario to its end. */
    run(world: World): Promise<void>;
}

async function joins(world: World): Promise<void> {
    await world.cluster.scale(4);
    await world.settled(4);
}

let requests = 0;

const quarantine = ({ cluster }: World) => cluster.pod(1).path("data", "set-aside");

async function recovers(world: World): Promise<void> {
    const { cluster } = world;
    const lost = cluster.pod(0);
    await lost.vanish();
    lost.wipeData();
    const request = `1 request-${++requests}`;
    await cluster.ask(request);
    await lost.create();
    await cluster.waitFor("a new recovery generation", () => cluster.pod(1).file("data/life") === request);
    world.expectAnotherIdentity();
    await world.settled(2);
}

export const SCENARIOS: Scenario[] = [
    {
        id: "alone",
        title: "a single member bootstraps a cluster and enables auth",
        size: 1,
        from: /and etcd new/,
        inSample: true,
        struck: [0],
        prepare: (world) => world.unformed(),
        run: (world) => world.form(),
    },
    {
        id: "formation",
        title: "three members bootstrap a cluster and enable auth",
        size: 3,
        struck: [0, 1, 2],
        prepare: (world) => world.unformed(),
        run: (world) => world.form(),
    },
    {
        id: "join",
        title: "ordinal 3 joins a cluster of three and is promoted",
        size: 3,
        inSample: true,
        becomes: 4,
        struck: [3],
        prepare: (world) => world.healthy(3),
        run: joins,
    },
    {
        id: "return",
        title: "ordinal 3 joins again with the volume of its former membership",
        size: 3,
        becomes: 4,
        besides: "join",
        struck: [3],
        prepare: async (world) => {
            await world.healthy(4);
            await world.healthy(3, true);
        },
        run: joins,
    },
    {
        id: "disk",
        title: "ordinal 2 loses its disk, and is replaced",
        size: 3,
        besides: "join",
        struck: [2],
        prepare: (world) => world.healthy(3),
        run: async (world) => {
            const { cluster } = world;
            const pod = cluster.pod(2);
            await pod.vanish();
            pod.wipeData();
            await pod.create();
            await world.settled(3);
        },
    },
    {
        id: "leave",
        title: "ordinal 3 of four leaves, preStop included",
        size: 3,
        inSample: true,
        struck: [3],
        prepare: (world) => world.healthy(4),
        run: async (world) => {
            await world.cluster.scale(3);
            await world.convergedAt(3);
        },
    },
    {
        id: "converge",
        title: "ordinal 3 of four vanishes without its preStop hook, and the leader removes it",
        size: 3,
        struck: [0, 1, 2],
        prepare: (world) => world.healthy(4),
        run: async (world) => {
            const { cluster } = world;
            await cluster.setReplicas(3);
            await cluster.pod(3).vanish();
            await cluster.controllerHasSeen();
            await world.convergedAt(3);
        },
    },
    {
        id: "recovery",
        title: "one of two disks is lost, and recoverFrom recovers the cluster from the other",
        size: 2,
        quiet: true,
        struck: [1],
        prepare: async (world) => {
            await world.healthy(2);
            // The previous run has left it.
            fs.rmSync(quarantine(world), { recursive: true, force: true });
        },
        run: recovers,
    },
    {
        id: "second-recovery",
        title: "the same recovery on a volume that has quarantined data, which is kept in place of the original",
        size: 2,
        besides: "recovery",
        quiet: true,
        struck: [1],
        prepare: async (world) => {
            await world.healthy(2);
            fs.mkdirSync(quarantine(world), { recursive: true });
        },
        run: recovers,
    },
    {
        id: "restore",
        title: "one of two disks is lost, and recoverSnapshot quarantines the other and restores a snapshot",
        size: 2,
        quiet: true,
        struck: [1],
        prepare: (world) => world.healthy(2),
        run: async (world) => {
            const { cluster } = world;
            const [lost, named] = [cluster.pod(0), cluster.pod(1)];
            const file = named.path("data", "snapshot.db");
            fs.rmSync(file, { force: true });
            // The kill can come already now, if its point is in the member's regular checks.
            await cluster.waitFor("a snapshot", () => cluster.etcdctl(named, ["snapshot", "save", file]));
            await lost.vanish();
            lost.wipeData();
            const request = `1 request-${++requests} snapshot.db`;
            await cluster.ask(request);
            await lost.create();
            // A restore gives the cluster a new ID.
            await cluster.waitFor("a new recovery generation", () => named.file("data/life") === request);
            world.expectAnotherIdentity();
            await world.settled(2);
        },
    },
];
