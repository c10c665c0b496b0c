// The command beside pods of another contract version, also on the worst day. Needs the history of the repository.
import assert from "node:assert/strict";
import * as path from "path";

import type { V1Pod } from "@kubernetes/client-node";

import { CONTRACT } from "../../../components/etcd-cluster/contract/version";
import { cli, cliOk, diagnosed } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { loseDiskOf } from "../../support/e2e/disks";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { waitFor } from "../../support/shell/wait";

const CHANGING = ["restart --yes", "reclaim --yes", "member replace 0 --yes", "backup now", "rotate ca --print"];

async function assertRefused(stack: EtcdStack, words: string): Promise<void> {
    const { status, stderr } = await cli(stack, words);
    assert.equal(status, 3, `${words}: ${stderr}`);
    assert.match(stderr, /An older version of this package.*pulumi up.*docs\/config-procedures\.md/);
}

async function assertOnlyReadingCommandsWork(stack: EtcdStack): Promise<void> {
    const file = path.join(process.env.TEST_WORK!, stack.namespace);
    await cliOk(stack, `report ${file}.json`);
    await cliOk(stack, `snapshot save ${file}.db`);
    await cliOk(stack, "kubectl -- get pods");
    assert.match(await cliOk(stack, "etcdctl -- member list"), /started/);
    assert.match(await cliOk(stack, "connect -- etcdctl member list"), /started/);
    assert.match((await cli(stack, "status")).stdout, /An older version[^]*pods: 3 of 3 Ready/);
    assert.equal((await diagnosed(stack, "other-version")).next, "pulumi up");
    for (const words of [...CHANGING, `snapshot upload ${file}.db`]) {
        await assertRefused(stack, words);
    }
}

const readPods = async (stack: EtcdStack): Promise<V1Pod[]> =>
    JSON.parse(await stack.kubectl("get", "pods", "-l", "app=etcd", "-o", "json")).items;

const isNew = ({ metadata }: V1Pod) => CONTRACT in metadata!.annotations!;

/** Runs `prepare` on a stack of format 7, loses all volumes but that of the member it returns, and follows the refusal. */
const recoversWithConfigKeys = (prepare: (stack: EtcdStack) => Promise<number>) =>
    EtcdStack.with({ replicas: 3 }, async (stack) => {
        stack.programIs(await programOf(FORMATS[7]));
        await stack.upped();
        const view = await EtcdView.of(stack);
        const hash = await seed(view, 1);
        await view.sameData();
        stack.programIs(undefined);
        const survivor = await prepare(stack);
        await Promise.all([0, 1, 2].filter((each) => each !== survivor).map((each) => loseDiskOf(stack, each)));

        await assertRefused(stack, "recover --yes");
        assert.match((await diagnosed(stack, "other-version")).advice!, /config-procedures/);
        const steps = runbook("Recover from one member", "docs/config-procedures.md")[0]!;
        await typed(stack, steps.replace("recoverFrom 2", `recoverFrom ${survivor}`));
        await view.complete(3);
        assert.equal(await hashOfData(view), hash);
        await diagnosed(stack, undefined);
    });

describe("a cluster of another contract version", () => {
    it("is read but not changed, and the config keys recover its quorum", () =>
        recoversWithConfigKeys(async (stack) => {
            await assertOnlyReadingCommandsWork(stack);
            return 2;
        }));

    it("recovers from an old pod if it loses its quorum halfway through the upgrade", () =>
        recoversWithConfigKeys(async (stack) => {
            const hasNewPod = async () =>
                (await readPods(stack)).some((pod) => isNew(pod) && pod.status?.containerStatuses?.[0]?.ready);
            await stack.upUntil(async () => {
                await waitFor("a new pod", hasNewPod, { limit: 600 });
                await stack.kubectl("delete", "job", `${stack.name}-rollout`, "--cascade=foreground");
            });
            await typed(stack, "pulumi cancel --yes\n");
            const old = (await readPods(stack)).find((pod) => !isNew(pod) && !pod.metadata!.deletionTimestamp)!;
            return Number(old.metadata!.name!.at(-1));
        }));
});
