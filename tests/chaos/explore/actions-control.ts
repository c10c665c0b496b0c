/** Actions on the pods' environment: the API server, DNS, clocks, passwords, the cluster state and the StatefulSet. */
import type { Link } from "../../support/shell/proxy";
import { acceptVolumes } from "./accept-volumes";
import { type Action, group, number, numbers, text } from "./action";
import { apiBack, namesBack } from "./repair";
import { ordinals } from "./model";
import { changeClusterState } from "./volume-rollback";
import type { World } from "./world";

/** The cluster-state keys to edit, besides `recovered`, which has exposed the most bugs. */
const LINES = ["formed", "initialClusterSize", "recovery-refused", "member", "epoch"];
const LINKS: readonly Link[] = ["refused", "silent", "slow"];

export const CONTROL_ACTIONS: Action[] = [
    {
        name: "api",
        weight: 3,
        choose: (random, model) => ({ pods: group(random, ordinals(model.ever)), link: random.pick(LINKS) }),
        then: (model) => void (model.cut = true),
        run: async (world, args) => {
            for (const ordinal of numbers(args, "pods").filter((each) => world.has(each))) {
                await world.pod(ordinal).api.set(text(args, "link") as Link);
                world.history.begin(ordinal, "cut");
            }
        },
    },
    {
        // Only the pod's next few API calls fail.
        name: "api-refuses",
        weight: 4,
        choose: (random, model) => ({ pods: group(random, ordinals(model.ever)), calls: random.pick([1, 1, 2, 5]) }),
        run: async (world, args) => {
            for (const ordinal of numbers(args, "pods").filter((each) => world.has(each))) {
                world.pod(ordinal).api.refusing = number(args, "calls");
            }
        },
    },
    {
        name: "api-back",
        weight: 3,
        choose: (_random, { cut }) => (cut ? {} : undefined),
        then: (model) => void (model.cut = false),
        run: apiBack,
    },
    {
        name: "names",
        weight: 2,
        choose: (random) => ({ mode: random.pick(["fail", "silent"]) }),
        then: (model) => void (model.nameless = true),
        run: async (world, args) => {
            world.dns.mode = text(args, "mode") as "fail" | "silent";
            world.ordinals.forEach((ordinal) => world.history.begin(ordinal, "nameless"));
        },
    },
    {
        // The DNS server has no records for some pods.
        name: "names-denied",
        weight: 2,
        choose: (random, model) => ({ pods: group(random, ordinals(model.ever)) }),
        then: (model) => void (model.nameless = true),
        run: async (world, args) => {
            for (const ordinal of numbers(args, "pods")) {
                world.dns.denied.add(world.cluster.host(ordinal));
                world.history.begin(ordinal, "nameless");
            }
        },
    },
    {
        name: "names-back",
        weight: 3,
        choose: (_random, { nameless }) => (nameless ? {} : undefined),
        then: (model) => void (model.nameless = false),
        run: async (world) => namesBack(world),
    },
    {
        name: "clock",
        weight: 2,
        choose: (random, model) => ({
            pods: group(random, ordinals(model.ever)),
            seconds: random.pick([-3600, -100, 100, 3600]),
        }),
        run: async (world, args) => {
            for (const ordinal of numbers(args, "pods")) {
                world.clock.step(`${world.cluster.set}-${ordinal}`, number(args, "seconds"));
            }
        },
    },
    {
        name: "rotate-password",
        weight: 1,
        choose: (random) => ({ password: `new-${random.between(1000, 9999)}-word` }),
        run: async (world, args) => {
            world.passwords.unshift(text(args, "password"));
            world.forbid(text(args, "password"));
            world.ordinals.forEach((ordinal) => world.giveSecrets(world.pod(ordinal)));
        },
    },
    {
        name: "accept-volumes",
        weight: 1,
        choose: () => ({}),
        run: acceptVolumes,
    },
    {
        name: "delete-marker",
        weight: 1,
        choose: () => ({}),
        run: (world) => changeClusterState(world, () => world.objects.deleteClusterState()),
    },
    {
        name: "remake-marker",
        weight: 3,
        choose: () => ({}),
        run: async (world) => {
            await changeClusterState(world, () => world.objects.deleteClusterState());
            await world.objects.up(world.kubelet.replicas);
        },
    },
    {
        name: "restore-marker",
        weight: 3,
        choose: (random) => ({ back: random.between(1, 6) }),
        run: async (world, args) => {
            const data = world.clusterStates[Math.max(0, world.clusterStates.length - 1 - number(args, "back"))];
            if (data) {
                await changeClusterState(world, () => world.objects.replaceClusterState(data).catch(() => undefined));
            }
        },
    },
    {
        name: "edit-marker",
        weight: 3,
        choose: (random, model) => ({
            line: random.pick([...Array(3).fill("recovered"), ...LINES] as string[]),
            pod: random.between(0, model.ever - 1),
            value: random.pick(["", "9 whatever", "9 whatever", "1"]),
        }),
        run: editClusterState,
    },
    {
        // Deletes the StatefulSet, orphans its pods, and recreates it with a new UID.
        name: "recreate-set",
        weight: 2,
        choose: () => ({}),
        run: async (world) => {
            if (world.kubelet.exists) {
                await world.objects.deleteSet();
                await world.objects.up(world.kubelet.replicas);
                world.kubelet.set += 1;
            }
        },
    },
];

async function editClusterState(world: World, args: Parameters<Action["run"]>[1]): Promise<void> {
    const ofPod = args.line === "member" || args.line === "epoch";
    const line = `${text(args, "line")}${ofPod ? `-${number(args, "pod")}` : ""}`;
    const clusterState = await world.objects.clusterState().catch(() => undefined);
    if (clusterState) {
        const now = text(args, "value") === "" ? null : text(args, "value");
        const before = clusterState[line] ?? null;
        await changeClusterState(world, () => world.objects.patchClusterState({ [line]: now }));
        if (now !== before) {
            // Remember the original value, not one that an earlier edit wrote.
            const earlier = world.edited.get(line);
            world.edited.set(line, { now, before: earlier?.now === before ? earlier.before : before });
        }
    }
}
