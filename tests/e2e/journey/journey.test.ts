// The lifecycle of one cluster with real data, using the documented commands. Each step builds on the previous one.
// Pulumi previews each update, and has exactly the permissions of examples/deployer-role.yaml.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { Bucket } from "../../support/bucket";
import { Worker } from "../../support/clients/worker";
import { type ApplicationSecret, mountSecret, secretOf } from "../../support/e2e/application-secret";
import { loseAllVolumes } from "../../support/e2e/backups";
import { membersSentASnapshot, underBusyClient } from "../../support/e2e/busy-client";
import { cliOk, repaired } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { loseDiskOf, volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { killContainer } from "../../support/e2e/faults";
import { whenWritten } from "../../support/e2e/pending";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { DAMAGE } from "../../support/corruption";
import { readyMeansReachable } from "../../support/reachability";
import { login, Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";
import { OpenWatch } from "../../support/shell/watch";

const MEGABYTES = 60;
/** At full speed, etcd takes CPU from every step. */
const BUSY_INTERVAL_MS = 60;
/** A member needs a snapshot once it has missed about 300 entries, and a fast machine restarts it within seconds. */
const SNAPSHOT_INTERVAL_MS = 5;
const ORDERS = { access: [{ prefix: "/orders/" }] };

describe("a cluster with 60 MB of data", function () {
    this.bail(true);
    const bucket = new Bucket();
    let stack: EtcdStack;
    let view: EtcdView;
    let hash: string;
    let application: Worker;

    /** Runs `work` while clients write. No acknowledged write may be lost, and the application must keep working. */
    async function underLoad(work: () => Promise<unknown>, intervalMs = BUSY_INTERVAL_MS): Promise<void> {
        const writer = new Writer(() => [view.endpoint], view.password, `w/${Date.now()}/`, "root", 100);
        await underBusyClient(view, work, intervalMs).finally(() => writer.stop());
        assert.deepEqual((await application.check()).faults, [], application.report);
        assert.ok(writer.acknowledged.size > 0);
        assert.deepEqual(await writer.lost(view.endpoint), []);
        await view.sameData();
    }

    /** Breaks one member, and waits until a new one has taken its place. */
    async function isReplaced(ordinal: number, fault: () => Promise<void>): Promise<void> {
        const { id } = (await view.members())[ordinal]!;
        await underLoad(async () => {
            await fault();
            const isNew = async () => (await view.complete(3))[ordinal]!.id !== id;
            await waitFor(`a new member ${ordinal}`, isNew, { limit: 400, interval: 2000 });
        });
    }

    before(async () => {
        [stack] = await Promise.all([
            EtcdStack.create({ clients: { orders: ORDERS, leaked: ORDERS } }, "etcd-deployer"),
            bucket.start(),
        ]);
        stack.previews = true;
        await bucket.giveKeysTo(stack.namespace);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(() => Promise.all([application?.stop(), stack?.remove(), bucket.remove()]));

    it("is created", async () => {
        await stack.upped();
        view = await EtcdView.of(stack);
        await view.complete(3);
        assert.match(await login(view.endpoint, view.password), /^[a-z]+\.\d+$/i, "a new stack uses simple tokens");
        hash = await seed(view, MEGABYTES);
    });

    it("serves the example Node.js application", async () => {
        const secret = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "application-"));
        await mountSecret(stack, "orders", secret);
        application = new Worker("node", {
            command: ["node", "examples/clients/workers/worker.cjs"],
            cwd: CHECKOUT,
            secret,
        });
        await application.started();
    });

    it("revokes a client while a member is down, ends its watch once that member is back, and adds another", () =>
        underLoad(async () => {
            const logIn = ({ username, password }: ApplicationSecret) =>
                login(view.endpoint, password, undefined, username);
            const leaked = await secretOf(stack, "leaked");
            const watch = await OpenWatch.on(view.endpoints[0]!, "/orders/1", await logIn(leaked));
            const { name, node } = (await view.pods())[2]!;
            // The member's volume is on that node, so its pod stays Pending.
            await stack.kubectl("cordon", node);
            await stack.kubectl("delete", "pod", name);
            await stack.unsetAt("clients.leaked");
            await stack.configureAll({ clients: { added: ORDERS } });
            const uncordonOnceRevoked = async () => {
                const isRevoked = () =>
                    logIn(leaked).then(
                        () => false,
                        (error) => /authentication failed/.test(String(error)),
                    );
                await waitFor("the revocation", isRevoked, { limit: 900, interval: 2000 });
                assert.ok(watch.isOpen, "no member may restart while another is down");
                await stack.kubectl("uncordon", node);
            };
            await Promise.all([stack.upped(), uncordonOnceRevoked()]);
            assert.equal(watch.isOpen, false);
            await logIn(await secretOf(stack, "added"));
            await view.settled(3);
        }));

    it("scales to five members although pulumi up is killed, and back", () =>
        underLoad(async () => {
            await stack.configure({ replicas: 5 });
            await stack.upUntil(await whenWritten(stack, "Job", "-rollout"));
            await stack.resumeUp();
            await view.complete(5);
            await stack.configure({ replicas: 3 });
            await stack.upped();
            await view.complete(3);
        }));

    it("gets larger volumes in a rolling change, and every member is reachable by its name once it is Ready", async () => {
        const members = await view.members();
        await stack.configureAll({ storageSize: "2Gi", backup: bucket.backup });
        const restartAll = async () => assert.equal(await readyMeansReachable(view, () => stack.upped()), 3);
        await underLoad(restartAll, SNAPSHOT_INTERVAL_MS);
        assert.deepEqual(await view.complete(3), members);
        assert.ok((await membersSentASnapshot(view)) > 0, "the load was too light");
        const { blocks, bsize } = fs.statfsSync(await volumeOf(stack, 0));
        assert.ok(blocks * bsize > 1.8 * 2 ** 30, `the file system has ${blocks * bsize} bytes`);
    });

    it("replaces a lost disk", () => isReplaced(1, () => loseDiskOf(stack, 1)));

    it("rebuilds a member with a corrupt WAL, and shows its crashes", () =>
        isReplaced(2, async () => {
            DAMAGE["a damaged WAL"](await volumeOf(stack, 2));
            killContainer((await view.pods())[2]!.containerId);
            // Once the member runs again, the kubelet may delete the crashed container together with its message.
            const describePod = () => stack.kubectl("describe", "pod", `${stack.name}-2`);
            const showsCrash = async () => /Message: +CRASHED: the WAL or database/.test(await describePod());
            await waitFor("the crash in the pod's description", showsCrash, { limit: 200, interval: 1000 });
        }));

    it("is backed up to S3", () => cliOk(stack, "backup now"));

    it("is restored with the same data after all volumes were lost", async () => {
        application.stop();
        await loseAllVolumes(stack);
        await repaired(stack, "all-volumes-lost");
        await view.complete(3);
        assert.equal(await hashOfData(view), hash);
        await view.sameData();
    });

    it("has nothing left to change", async () => {
        const last = await stack.upped();
        assert.deepEqual(changed(last), {});
        assert.doesNotMatch(last.text, /etcd is (down|degraded)/);
    });
});
