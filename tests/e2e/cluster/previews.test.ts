// Previews a change of every setting as the first update of a fresh stack, when a dry run can differ from the update.
// Each change must pass, or be refused by one of the program's guards.
import assert from "node:assert/strict";

import type { PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { KEYS } from "../../../components/etcd-cluster/settings/topics";
import { alters, argsOf, byPreview, byStack, CHANGES, type Change } from "../../support/changes/batches";
import { installDefinitions, removeDefinitions } from "../../support/e2e/cert-manager";
import { define, PROMETHEUS_TYPES, undefine } from "../../support/e2e/definitions";
import { operations, type TestStack } from "../../support/e2e/engine";
import { clusterWithoutMembers, errorsOf, withFreshStack } from "../../support/e2e/without-members";

const program = (args: PlainArgs) => (namespace: string) => () => clusterWithoutMembers("etcd", { namespace, ...args });

const titles = (changes: Change[]) => changes.map(({ title }) => title).join(", ");

/** Previews the changes together. A guard stops the whole preview, so those that it does not name are previewed again. */
async function preview(stack: TestStack, namespace: string, base: PlainArgs, changes: Change[]): Promise<void> {
    stack.program = program(argsOf(changes, "to", base))(namespace);
    const outcome = await stack.preview();
    if (outcome.ok) {
        const isMigration = changes.some(({ to }) => to.confirmStorageMigration);
        const isReplaced = operations(outcome, "kubernetes:apps/v1:StatefulSet").includes("replace");
        assert.ok(isMigration || !isReplaced, `the StatefulSet would be replaced: ${titles(changes)}`);
        return;
    }
    const errors = errorsOf(outcome);
    const refusals = errors
        .split(/refused, (?:nothing was|the Service was not) changed:/)
        .slice(1)
        .join("");
    const named = [...refusals.matchAll(/^ {2}(\w+)/gm)].map(([, word]) => word!);
    const refused = changes.filter((change) => named.some((word) => alters(change, word)));
    assert.ok(refused.length > 0, `${titles(changes)}:\n${errors}`);
    console.log(`      refused: ${titles(refused)}`);
    const rest = changes.filter((change) => !refused.includes(change));
    for (const batch of byPreview(rest, base)) {
        await preview(stack, namespace, base, batch);
    }
}

describe("the preview of a stack's first change", () => {
    before(async () => {
        await installDefinitions();
        await define(process.env.TEST_PROMETHEUS_OPERATOR!, PROMETHEUS_TYPES);
    });
    after(() => Promise.all([removeDefinitions(), undefine(PROMETHEUS_TYPES)]));

    it("is generated for every setting but the namespace, whose change is refused", async () => {
        assert.deepEqual(
            KEYS.filter((key) => !CHANGES.some((change) => change.key === key)),
            ["namespace"],
        );
        await withFreshStack(program({}), async (stack) => {
            for (const namespace of ["other", undefined]) {
                stack.program = program({ namespace })("");
                assert.match(errorsOf(await stack.preview()), /nothing was changed:\s+namespace cannot be changed/);
            }
        });
    });

    for (const [index, changes] of byStack(CHANGES).entries()) {
        const base = argsOf(changes, "from");
        it(`passes or is refused by a guard, for the ${changes.length} changes of stack ${index + 1}`, () =>
            withFreshStack(program(base), async (stack, namespace) => {
                const failures: string[] = [];
                for (const batch of byPreview(changes, base)) {
                    await preview(stack, namespace, base, batch).catch((error: Error) => failures.push(error.message));
                }
                assert.ok(failures.length === 0, failures.join("\n\n"));
            }));
    }
});
