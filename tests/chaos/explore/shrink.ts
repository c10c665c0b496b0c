/** Shrinks a failing sequence by removing chunks of steps, then single steps, for as long as it still fails. */
import type { Sequence } from "./sequence";

/** Whether a sequence still shows the original failure. */
export type Fails = (sequence: Sequence) => Promise<boolean>;

/** Calls `shouldContinue` before each run, and returns the shortest sequence so far once it returns false. */
export async function shrink(
    sequence: Sequence,
    fails: Fails,
    shouldContinue: () => boolean = () => true,
): Promise<Sequence> {
    let best = sequence;
    for (let chunk = Math.ceil(best.steps.length / 2); chunk >= 1; chunk = chunk === 1 ? 0 : Math.ceil(chunk / 2)) {
        let removed = true;
        // Removing one step can make another one unnecessary.
        while (removed) {
            removed = false;
            for (let at = best.steps.length - chunk; at > -chunk && best.steps.length > 1; at -= chunk) {
                const shorter = without(best, Math.max(0, at), chunk + Math.min(0, at));
                if (!shouldContinue()) {
                    return best;
                }
                if (await fails(shorter)) {
                    best = shorter;
                    removed = true;
                }
            }
            removed &&= chunk === 1;
        }
    }
    return best;
}

/** Removes `count` steps. The remaining steps keep their pauses, because their effects take time. */
export function without({ size, steps }: Sequence, at: number, count: number): Sequence {
    return { size, steps: [...steps.slice(0, at), ...steps.slice(at + count)] };
}
