// The guard on changes of tlsCaGenerations.
import assert from "node:assert/strict";

import * as fc from "fast-check";

import { caRefusals } from "../../../components/etcd-cluster/update/guards/ca-rotation";

/** All members run the list `before`. */
const succeeded = (before: number[] | undefined, desired: number[] | undefined) => caRefusals(before, desired, true);
/** The last `pulumi up`, to the list `before`, failed. */
const failed = (before: number[] | undefined, desired: number[] | undefined) => caRefusals(before, desired, false);

/** Members with these lists verify each other. */
const agree = (one: number[], other: number[]) => one.includes(other[0]!) && other.includes(one[0]!);

describe("a change of tlsCaGenerations", () => {
    it("is allowed for each step of a rotation, forward and back", () => {
        for (const [before, desired] of [
            [undefined, [1, 2]],
            [[1], [1, 2]],
            [
                [1, 2],
                [2, 1],
            ],
            [[2, 1], [2]],
            [
                [2, 1],
                [1, 2],
            ],
            [[1, 2], undefined],
            [[2], [2, 1]],
            [undefined, undefined],
            [undefined, [1]],
        ] as [number[] | undefined, number[] | undefined][]) {
            assert.deepEqual(succeeded(before, desired), [], `${before} to ${desired}`);
        }
    });

    it("is refused if an untrusted CA would sign, and the error names the missing step", () => {
        for (const desired of [[2], [2, 1]]) {
            const [text, ...more] = succeeded(undefined, desired);
            assert.deepEqual(more, []);
            assert.match(text!, /^ {2}tlsCaGenerations cannot be changed from \[1\] to \[2.*\]: CA 2 would sign/);
            assert.match(
                text!,
                /Run pulumi up with \[1,2\] first\. The new list must start with one of \[1\] and contain 1/,
            );
        }
    });

    it("is refused if it drops the signing CA, and the error names the missing step", () => {
        const [text, ...more] = succeeded([1, 2], [2]);
        assert.deepEqual(more, []);
        assert.match(text!, /from \[1,2\] to \[2\]: CA 1 signed the members' current certificate/);
        assert.match(
            text!,
            /Run pulumi up with \[2,1\] first\. The new list must start with one of \[1,2\] and contain 1/,
        );
        assert.equal(succeeded([1, 2], [2, 3]).length, 1);
        assert.equal(succeeded([2], undefined).length, 1);
    });

    it("may only keep or extend the list after a failed update", () => {
        assert.deepEqual(failed([1, 2], [1, 2]), []);
        assert.deepEqual(failed([1, 2], [1, 3, 2]), []);
        assert.deepEqual(failed(undefined, [1, 2]), []);
        for (const desired of [[2, 1], [2], [1], [1, 3], [3, 1, 2]]) {
            const [text, ...more] = failed([1, 2], desired);
            assert.deepEqual(more, [], desired.join());
            assert.match(
                text!,
                /the last pulumi up failed.* Keep \[1,2\], or only append to it, until pulumi up succeeds/,
            );
        }
        // Some members may still run [2,1], and [1] would not trust their certificate.
        assert.equal(failed([1, 2], undefined).length, 1);
    });

    it("never leaves two members that distrust each other, whichever updates fail", async () => {
        const list = fc.uniqueArray(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 3 });
        const ups = fc.array(fc.record({ desired: list, succeeds: fc.boolean() }), { maxLength: 12 });
        await fc.assert(
            fc.property(ups, (updates) => {
                let before = [1];
                let hasSucceeded = true;
                // The lists that some member may be running.
                let running = [[1]];
                for (const { desired, succeeds } of updates) {
                    if (caRefusals(before, desired, hasSucceeded).length === 0) {
                        running = [...running, desired];
                        assert.ok(
                            running.every((one) => running.every((other) => agree(one, other))),
                            JSON.stringify(running),
                        );
                        // An update with the same list does not update the component, so the recorded state stays.
                        hasSucceeded = succeeds || (hasSucceeded && desired.join() === before.join());
                        running = succeeds ? [desired] : running;
                        before = desired;
                    }
                }
            }),
            { seed: 1, numRuns: 2000 },
        );
    });
});
