// The causes of `etcd-cluster doctor` that need several nodes or members. Each case runs the printed command to repair it.
import assert from "node:assert/strict";
import * as fs from "fs";

import { cli, cliOk, diagnosed, repaired } from "../../support/e2e/cli";
import { volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { nodeCutOff } from "../../support/e2e/processes";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

describe("etcd-cluster doctor on three nodes repairs", function () {
    this.bail(true);
    let stack: EtcdStack;
    let view: EtcdView;
    let nodes: string[];

    const ordinalOf = ({ name }: { name: string }) => Number(name.at(-1));

    before(async () => {
        nodes = (await kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}")).split(" ");
        stack = await EtcdStack.create({ etcdFlags: { "bcrypt-cost": "4", "corrupt-check-time": "10s" } });
        await stack.upped();
        view = await EtcdView.of(stack);
        await cliOk(stack, "etcdctl -- put colour white-wall");
    });

    afterEach(async () => {
        await kubectl("uncordon", ...nodes);
        await view.sameData();
        assert.equal(await cliOk(stack, "etcdctl -- get colour"), "colour\nwhite-wall\n");
    });

    after(() => stack?.remove());

    it("a member whose data differs, and replaces no other", async () => {
        const leader = await view.leader();
        const wrong = (leader + 1) % 3;
        const database = `${await volumeOf(stack, wrong)}/default.etcd/member/snap/db`;
        // In place, so that the running etcd sees it.
        const file = fs.openSync(database, "r+");
        for (const { index } of fs.readFileSync(database, "latin1").matchAll(/white-wall/g)) {
            fs.writeSync(file, "black", index);
        }
        fs.closeSync(file);
        assert.match((await diagnosed(stack, "corrupt")).next, new RegExp(`member replace ${wrong}`));
        assert.equal((await cli(stack, `member replace ${leader} --yes`)).status, 3);
        await repaired(stack, "corrupt");
    });

    it("a member on a dead node, and then the quorum that this leaves on one node", async () => {
        // The first node also runs the control plane.
        const { node } = (await view.pods()).find((pod) => pod.node !== nodes[0])!;
        const taints = () => kubectl("get", "node", node, "-o", "jsonpath={.spec.taints}");
        await nodeCutOff(node, async () => {
            await waitFor("Kubernetes to notice", taints, { limit: 180 });
            await repaired(stack, "member-unreachable", stack.name, "quorum-on-one-node");
        });
        await waitFor("the node", async () => (await taints()) === "", { limit: 180 });
        await repaired(stack, "quorum-on-one-node");
    });

    it("two members whose volumes no node can mount, by a recovery that replaces only the named ones", async () => {
        const pods = await view.pods();
        const survivor = pods.find((pod) => pods.filter(({ node }) => node === pod.node).length === 1)!;
        const lost = pods.filter((pod) => pod !== survivor);
        await kubectl("cordon", ...lost.map(({ node }) => node));
        await stack.kubectl("delete", "pod", ...lost.map(({ name }) => name), "--grace-period=0", "--force");
        assert.match((await diagnosed(stack, "no-quorum")).advice!, /etcd-cluster recover/);
        assert.equal((await cli(stack, `recover --yes --replace ${ordinalOf(survivor)}`)).status, 2);
        assert.equal((await cli(stack, `recover --yes --replace ${ordinalOf(lost[0]!)}`)).status, 4);
        const { advice, next } = await diagnosed(stack, "member-unschedulable");
        assert.match(next, new RegExp(`uncordon ${lost[1]!.node}$`));
        await cliOk(stack, `${/gone for good.*(member replace \d)/.exec(advice!)![1]} --yes`);
        await view.complete(3);
    });
});
