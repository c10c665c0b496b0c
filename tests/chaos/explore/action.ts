/** The type of an action, and helpers for the action table in actions.ts. */
import { mayLose, type Model, ordinals } from "./model";
import type { Random } from "./random";
import type { Args } from "./sequence";
import type { World } from "./world";

export interface Action {
    name: string;
    /** The relative probability of choosing this action in the current state. */
    weight: number | ((model: Model) => number);
    /** Chooses the arguments. Returns undefined if the action does not apply in the current state. */
    choose(random: Random, model: Model): Args | undefined;
    /** Applies the action's effect to the model. */
    then?(model: Model, args: Args): void;
    /** Performs the action. Work that it starts may continue in the background. */
    run(world: World, args: Args): Promise<void>;
}

export const numbers = (args: Args, key: string): number[] => (args[key] ?? []) as number[];
export const number = (args: Args, key: string): number => args[key] as number;
export const text = (args: Args, key: string): string => args[key] as string;

/** Chooses the pods that a fault hits together: usually one, sometimes a majority, rarely all. */
export function group(random: Random, from: number[], weights = { one: 5, majority: 4, all: 1 }): number[] {
    const counts = { one: 1, majority: Math.floor(from.length / 2) + 1, all: from.length };
    const kind = random.weighted(["one", "majority", "all"] as const, (each) => weights[each]);
    return random.some(from, counts[kind]);
}

/** Chooses disks to wipe. A quorum nearly always keeps its data, because otherwise the sequence would verify little. */
export function disksToLose(random: Random, model: Model): number[] {
    const all = ordinals(model.ever);
    const few = random.some(all, 1).filter((each) => mayLose(model, each));
    return random.chance(0.04) ? group(random, all) : few;
}
