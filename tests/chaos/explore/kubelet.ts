/** Simulates the StatefulSet controller and the kubelets. Pods start and stop independently to match `replicas`. */
import { signal } from "../../../tools/support/signal";
import type { Cluster } from "../../support/shell/cluster";
import type { FakePod } from "../../support/shell/pod";
import { now, sleep } from "./pace";

interface Slot {
    pod: FakePod;
    state: "none" | "starting" | "running" | "stopping";
    frozen: boolean;
    /** The current operation on the pod. Only one runs at a time. */
    work: Promise<unknown>;
}

/** Milliseconds between two reconciliations. */
const POLL_MS = 200;

export class Kubelet {
    readonly slots: Slot[] = [];
    /** Ordinals whose pods cannot be scheduled. */
    readonly pending = new Set<number>();
    /** Whether there is a StatefulSet. */
    exists = true;
    /** Called for each pod that `vanish` removes. */
    onGone: (ordinal: number) => void = () => undefined;
    private told = "";
    private running = true;
    private readonly loop: Promise<void>;

    constructor(
        private readonly cluster: Cluster,
        public replicas: number,
        private readonly firstPod: (pod: FakePod, ordinal: number) => Promise<void>,
    ) {
        this.loop = this.run();
    }

    /** Ordinals whose containers run. */
    get up(): number[] {
        return this.slots.flatMap(({ state, pod }, ordinal) => (state === "running" && pod.running ? [ordinal] : []));
    }

    /** Ordinals that have a pod. */
    get present(): number[] {
        return this.slots.flatMap(({ state }, ordinal) => (state === "none" ? [] : [ordinal]));
    }

    isFrozen(ordinal: number): boolean {
        return this.slots[ordinal]?.frozen ?? false;
    }

    /** `kubectl delete pod`. Has no effect on a pod while it is frozen. */
    delete(ordinal: number): void {
        const slot = this.slots[ordinal];
        if (slot?.state !== "running" || slot.frozen) {
            return;
        }
        slot.state = "stopping";
        slot.work = slot.pod
            .delete()
            .catch(() => undefined)
            .then(() => void (slot.state = "none"));
    }

    /** Simulates a lost node or a forced deletion: no preStop hook and no SIGTERM. */
    async vanish(ordinal: number): Promise<void> {
        const slot = this.slots[ordinal];
        if (!slot || slot.state === "none") {
            return;
        }
        if (slot.state === "starting") {
            await slot.work;
        }
        slot.state = "stopping";
        slot.frozen = false;
        await slot.pod.vanish().catch(() => undefined);
        await slot.work;
        await slot.pod.vanish().catch(() => undefined);
        slot.state = "none";
        this.onGone(ordinal);
    }

    freeze(ordinal: number, name: "SIGSTOP" | "SIGCONT" = "SIGSTOP"): void {
        const slot = this.slots[ordinal];
        if (slot?.state !== "running" || !slot.pod.running) {
            return;
        }
        slot.frozen = name === "SIGSTOP";
        // Signal twice, because a shell may have started another process in between.
        for (const { pid } of [...slot.pod.processes(), ...slot.pod.processes()]) {
            signal(pid, name);
        }
    }

    thaw(ordinal: number): void {
        if (this.isFrozen(ordinal)) {
            this.freeze(ordinal, "SIGCONT");
        }
    }

    /** Waits until no pod is being started or stopped. */
    async rest(limit = 90): Promise<void> {
        const deadline = now() + limit * 1000;
        const busy = () => this.slots.some(({ state }) => state === "starting" || state === "stopping");
        while (busy() && now() < deadline) {
            await sleep(POLL_MS);
        }
    }

    /** Stops the controller and leaves the pods as they are. */
    async stop(): Promise<void> {
        this.running = false;
        await this.loop;
    }

    private async run(): Promise<void> {
        while (this.running) {
            await this.reconcile().catch(() => undefined);
            await sleep(POLL_MS);
        }
    }

    private async reconcile(): Promise<void> {
        if (!this.exists) {
            return;
        }
        for (let ordinal = 0; ordinal < Math.max(this.replicas, this.slots.length); ordinal++) {
            const slot = this.slots[ordinal];
            if (ordinal >= this.replicas) {
                this.delete(ordinal);
            } else if ((!slot || slot.state === "none") && !this.pending.has(ordinal)) {
                await this.create(ordinal);
            }
        }
        await this.tell();
    }

    private async create(ordinal: number): Promise<void> {
        if (!this.slots[ordinal]) {
            // Create the slots in order, including any missing lower ordinals, and reuse existing pods.
            for (let next = this.slots.length; next <= ordinal; next++) {
                const pod = this.cluster.pods[next] ?? (await this.cluster.addPod());
                await this.firstPod(pod, next);
                this.slots.push({ pod, state: "none", frozen: false, work: Promise.resolve() });
            }
        }
        const slot = this.slots[ordinal]!;
        slot.state = "starting";
        slot.frozen = false;
        slot.work = slot.pod.create().then(
            () => void (slot.state = "running"),
            () => void (slot.state = "none"),
        );
    }

    /** Updates the StatefulSet's status to match its newest spec. */
    private async tell(): Promise<void> {
        const { set, cluster } = { set: this.cluster.set, cluster: this.cluster };
        const pods = this.present.length;
        const wanted = `${this.replicas} ${pods} ${this.set}`;
        if (this.told === wanted) {
            return;
        }
        const generation = await cluster.kubectl("get", "statefulset", set, "-o", "jsonpath={.metadata.generation}");
        const status = { observedGeneration: Number(generation), replicas: pods };
        const patch = JSON.stringify({ status });
        await cluster.kubectl("patch", "statefulset", set, "--subresource=status", "--type=merge", "-p", patch);
        this.told = wanted;
    }

    /** Incremented whenever the StatefulSet is recreated. */
    set = 0;
}
