// What a user reads in a preview and during an update, and what an application sees of its Secret meanwhile.
import assert from "node:assert/strict";

import { clientSecretName } from "../../../components/etcd-cluster/names";
import { ETCD, PREVIOUS_ETCD } from "../../../tools/toolchain/pins";
import { secretOf } from "../../support/e2e/application-secret";
import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { changed, EtcdStack, type Outcome } from "../../support/e2e/stack";

describe("the output of a preview and of an update", () => {
    let stack: EtcdStack;
    const secretUid = (): Promise<string> =>
        stack.kubectl("get", "secret", clientSecretName(stack.name, "app"), "-o", "jsonpath={.metadata.uid}");

    function assertSays({ ok, text, told }: Outcome, statement: string): void {
        assert.ok(ok, text);
        assert.doesNotMatch(text, /Retry #|already exists/);
        assert.ok(told.includes(`info ${statement}`), text);
    }

    before(async () => {
        stack = await EtcdStack.create({
            replicas: 1,
            version: PREVIOUS_ETCD,
            backup: ON_VOLUME,
            clients: { app: { access: [{ prefix: "/app/" }] } },
        });
        await createBackupClaim(stack);
    });
    after(() => stack.remove());

    it("announces a new cluster, and counts its members", async () => {
        const preview = await stack.preview();
        const { text } = await stack.upped("--suppress-outputs");
        assertSays(preview, `Starts 1 member with etcd ${PREVIOUS_ETCD}.`);
        assert.match(text, /1 of 1 members/);
    });

    it("scales without a false error, and changes the client's Secret in place", async () => {
        const uid = await secretUid();
        const old = await secretOf(stack, "app");
        await stack.configure({ replicas: 3 });
        const preview = await stack.preview();
        const { text } = await stack.upped();
        const endpoints = ((await stack.outputs()).endpoints as string[]).join();
        assert.deepEqual(await secretOf(stack, "app"), { ...old, endpoints });
        assert.equal(await secretUid(), uid);
        assertSays(
            preview,
            `Adds ${stack.name}-1 and ${stack.name}-2, for 3 members. No member restarts, and service continues.`,
        );
        assert.match(text, /[12] of 3 members/);
    });

    it("says nothing when nothing changes", async () => {
        const preview = await stack.preview("--refresh");
        assert.deepEqual(changed(preview), {});
        assert.deepEqual(
            preview.told.filter((text) => text.startsWith("info ") && text.includes("member")),
            [],
        );
    });

    it("names a new version, the restarts and the backup", async () => {
        await stack.configure({ version: ETCD });
        assertSays(
            await stack.preview(),
            `Upgrades etcd from ${PREVIOUS_ETCD} to ${ETCD}. Restarts 3 members one at a time, after a backup. Service continues.`,
        );
    });

    it("names the restarts for new podLabels", async () => {
        await stack.configure({ version: PREVIOUS_ETCD, podLabels: { team: "a" } });
        assertSays(
            await stack.preview(),
            "Changes the pods' labels. Restarts 3 members one at a time, without a backup. Service continues.",
        );
    });
});
