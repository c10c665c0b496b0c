/**
 * The generator's estimate of the cluster's state, from which it chooses actions. The real state in a run may differ.
 */

export interface Model {
    size: number;
    replicas: number;
    /** How many ordinals have ever had a disk. */
    ever: number;
    frozen: number[];
    /** Ordinals whose pods stay Pending. */
    pending: number[];
    hasDiskFault: boolean;
    /** Ordinals whose disks were wiped and whose members have not had time to be replaced. */
    emptied: number[];
    /** Some pods do not reach the API server. */
    cut: boolean;
    /** DNS is down or lacks records. */
    nameless: boolean;
    /** The config holds a recovery request. */
    asked: boolean;
}

export const modelOf = (size: number): Model => ({
    size,
    replicas: size,
    ever: size,
    frozen: [],
    pending: [],
    hasDiskFault: false,
    emptied: [],
    cut: false,
    nameless: false,
    asked: false,
});

/** Clears all faults, but keeps config changes. */
export function clearFaults(model: Model): void {
    Object.assign(model, { frozen: [], pending: [], hasDiskFault: false, emptied: [], cut: false, nameless: false });
}

export const ordinals = (count: number): number[] => [...Array(Math.max(0, count)).keys()];

/** Ordinals whose pods run as far as the model knows. */
export const runningPods = ({ replicas, frozen, pending }: Model): number[] =>
    ordinals(replicas).filter((ordinal) => !frozen.includes(ordinal) && !pending.includes(ordinal));

/** Whether a quorum keeps its data if this disk is wiped too. */
export const mayLose = ({ replicas, emptied }: Model, ordinal: number): boolean =>
    ordinal >= replicas || emptied.includes(ordinal) || (emptied.length + 1) * 2 < replicas;

/** Whether enough pods run for a quorum. */
export const mayServe = (model: Model): boolean => runningPods(model).length > model.replicas / 2;
