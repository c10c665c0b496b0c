// Whether a cluster keeps its quorum without one member, as the members, the rollout and the command decide it.
import assert from "node:assert/strict";

import { quorumSurvives } from "../../../cli/cluster/evidence";
import { learner, Shell, voter } from "../../support/shell/functions";
import { member, view } from "../../support/unit/cli-view";

/**
 * One letter for each member: a voter (v) or a learner (l), in upper case if it serves. The first member is the one to lose.
 *
 * - `stop`: a majority of all voters serves while it is stopped. The command and the rollout both apply this.
 * - `restart`: the rollout also restarts a member if all other voters serve, because one or two members never have a safer moment.
 * - `remove`: a majority of the remaining voters serves, which is what the members require before a removal.
 */
const CASES: [members: string, stop: boolean, restart: boolean, remove: boolean][] = [
    ["V", false, true, false],
    ["VV", false, true, true],
    ["VVV", true, true, true],
    ["vVV", true, true, true],
    ["VVv", false, false, false],
    ["VVL", false, true, true],
    ["VVvL", false, false, false],
    ["LVVv", true, true, true],
    ["VVVV", true, true, true],
    ["VVVv", false, false, true],
    ["VVVVv", true, true, true],
    ["vVVVv", true, true, true],
    ["VVVvv", false, false, false],
    ["VVVVVvv", true, true, true],
    ["VVVVvvv", false, false, false],
];

describe("the quorum without the first member", () => {
    for (const [members, stop, restart, remove] of CASES) {
        it(`of ${members} ${stop ? "survives" : "is lost"}`, () => {
            const letters = [...members];
            // A learner never confirms a quorum.
            const serving = [...letters.keys()].filter((ordinal) => letters[ordinal] === "V");
            const isLearner = (ordinal: number): boolean => /l/i.test(letters[ordinal]!);

            const list = letters.map((_, ordinal) => (isLearner(ordinal) ? learner : voter)(ordinal));
            const inShell = (call: string): boolean =>
                new Shell(["rollout/rollout"]).succeeds(
                    `etcd_serves() { text_contains "$1" '${serving.join()}'; }; etcd_ask_others() { :; }; request_ordinal() { :; }; ${call}`,
                    list,
                );

            const pods = letters.map((_, ordinal) => member(ordinal, { hasQuorum: serving.includes(ordinal) }));
            const listed = pods.map(({ ordinal, name }) => ({
                id: `a${ordinal}`,
                name,
                isLearner: isLearner(ordinal),
            }));
            assert.deepEqual(
                {
                    stop: quorumSurvives(view(pods, { membership: { members: listed, alarms: [] } }), pods[0]!),
                    restart: inShell("restart_is_safe 0"),
                    remove: inShell("membership_quorum_survives a0"),
                },
                { stop, restart, remove },
            );
        });
    }
});
