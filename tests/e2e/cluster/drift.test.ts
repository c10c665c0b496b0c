// An update does only what its preview shows, also after a change with kubectl.
import assert from "node:assert/strict";

import { exits } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";

describe("an update after a change with kubectl", () => {
    it("reverts no kubectl scale, prints both ways on, and names what it overwrites or removes", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=3");
            const members = await view.settled(3);

            await stack.configure({ podLabels: { team: "a" } });
            const [preview, update] = [await stack.preview(), await stack.up()];
            for (const { ok, text } of [preview, update]) {
                assert.ok(!ok, text);
                assert.match(text, /scaled from 1 to 3 outside Pulumi/);
            }
            assert.deepEqual(await view.complete(3), members);

            await stack.unset("podLabels");
            await exits(0, stack, /pulumi config set replicas .*/.exec(update.text)![0]);
            assert.deepEqual(await view.complete(3), members);

            await stack.kubectl("set", "resources", `statefulset/${stack.name}`, "-c", "etcd", "--limits=memory=2Gi");
            await stack.configureAll({ replicas: 1, commonLabels: { team: "a" } });
            const { text, told } = await stack.preview();
            assert.match(text, new RegExp(`Removes ${stack.name}-1 and ${stack.name}-2 without a backup`));
            assert.equal(told.filter((each) => each.includes("overwrites")).length, 1, text);
            assert.match(text, /overwrites changes to the StatefulSet .*: \S+\.resources\.limits\.memory\. /);

            await stack.unset("commonLabels");
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=2");
            await exits(0, stack, /kubectl .* scale statefulset .*/.exec((await stack.preview()).text)![0]);
            assert.deepEqual(await view.complete(1), members.slice(0, 1));
        }));
});
