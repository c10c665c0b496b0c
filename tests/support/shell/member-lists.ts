// Records how the member list changes, and asserts that members join one at a time as learners.
import assert from "node:assert/strict";

import { repeatDuring } from "./wait";

/** The fields of a member that show how it joins. An unstarted member has no name yet. */
interface Joining {
    name: string;
    learner: boolean;
}

/** The successive member lists that `look` returned while `work` ran. */
export async function listsDuring<M>(look: () => Promise<M[]>, work: () => Promise<unknown>): Promise<M[][]> {
    const seen: M[][] = [];
    await repeatDuring(work, 50, async () => {
        const list = await look().catch(() => undefined);
        if (list && JSON.stringify(list) !== JSON.stringify(seen.at(-1))) {
            seen.push(list);
        }
    });
    return seen;
}

export function joinedOneAtATime(lists: Joining[][]): void {
    assert.ok(
        lists.some((list) => list.some(({ learner }) => learner)),
        "no learner was ever seen",
    );
    for (const list of lists) {
        const joining = list.filter(({ name, learner }) => learner || name === "");
        assert.ok(joining.length <= 1, `two joins at once: ${JSON.stringify(list)}`);
        assert.ok(
            joining.every(({ learner }) => learner),
            `joined as a voter: ${JSON.stringify(list)}`,
        );
    }
}
