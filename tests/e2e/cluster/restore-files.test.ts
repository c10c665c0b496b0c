// Restores of files into a stack without backups: moving in, a refresh of a serving cluster, and a command that is killed.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { secretOf } from "../../support/e2e/application-secret";
import { cliOk, exits, killedWhen } from "../../support/e2e/cli";
import { killContainer } from "../../support/e2e/faults";
import { kubectlWith } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { policy } from "../../support/e2e/strict-namespace";
import { waitFor } from "../../support/shell/wait";

/** A snapshot of etcd 3.5 with the key app/kept and the user app; see tests/support/fixtures/etcd-3.5.sh. */
const THEIRS = path.join(CHECKOUT, "tests/support/fixtures/etcd-3.5.db.gz");
const EMPTY_TREE = "4b825dc642cb6eb9a060e54bf8d69288fbee4904";

describe("a stack without backups", function () {
    this.bail(true);
    let stack: EtcdStack;
    let directory: string;
    const run = (line: string, code = 0) =>
        exits(code, stack, `cd ${directory} && ${line.replace(/^etcd-cluster /, `$&-n ${stack.namespace} `)}`);
    const get = async (key: string) => (await cliOk(stack, `etcdctl -- get ${key} --print-value-only`)).trim();
    const put = (key: string, value: string) => cliOk(stack, `etcdctl -- put ${key} ${value}`);
    const users = async () => (await cliOk(stack, "etcdctl -- user list")).trim().split("\n");

    async function assertNothingIsLeft(): Promise<void> {
        assert.doesNotMatch(await stack.kubectl("get", "jobs,rolebindings,pods", "-o", "name"), /restore-now/);
        const list = ["exec", `${stack.name}-0`, "-c", "etcd", "--", "/toolbox/ls", "/var/run/etcd"];
        assert.doesNotMatch(await stack.kubectl(...list), /\.db|incoming|before-rollback/);
    }

    before(async () => {
        directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "files-"));
        stack = await EtcdStack.create({ replicas: 1, clients: { orders: { access: [{ prefix: "/orders/" }] } } });
        await stack.upped();
    });
    after(() => stack.remove());

    it("changes nothing in a dry run, and needs a source while it serves", async () => {
        assert.match(await run(`etcd-cluster restore ${THEIRS} --dry-run`), /Keys: +2 in .* now has 0 in/);
        assert.match(await run("etcd-cluster restore", 3), /only a snapshot file/);
        assert.equal(await get("app/kept"), "");
        await assertNothingIsLeft();
    });

    it("moves in from a gzipped snapshot of an older etcd, with its users and with this stack's clients", async () => {
        const text = await run(`etcd-cluster restore ${THEIRS}`);
        assert.match(text, /Other users: +app, with the passwords and roles in the source/);
        assert.equal(await get("app/kept"), "yes");
        assert.deepEqual(await users(), ["app", (await secretOf(stack, "orders")).username, "root"]);
        assert.deepEqual(fs.readdirSync(directory), [], "a cluster without keys needs no safety copy");
        await assertNothingIsLeft();
        assert.match(await run("etcd-cluster doctor"), /healthy/i);
    });

    it("saves a safety copy before a zipped snapshot replaces its keys, and keeps a deleted user away", async () => {
        await put("state", "saved");
        await run("etcd-cluster snapshot save snapshot.db");
        await run(`git -C ${CHECKOUT} archive --format=zip --add-file="$PWD/snapshot.db" ${EMPTY_TREE} >snapshot.zip`);
        await put("state", "later");
        await cliOk(stack, "etcdctl -- user delete app");
        const text = await run("etcd-cluster restore snapshot.zip");
        assert.match(text, /Left out: +app/);
        assert.deepEqual([await get("state"), (await users()).includes("app")], ["saved", false]);
        await run(/To undo this: (etcd-cluster restore \S+)/.exec(text)![1]!);
        assert.equal(await get("state"), "later");
    });

    it("refuses the config keys, because they have no place for a safety copy", async () => {
        await run("etcd-cluster snapshot upload snapshot.db");
        await stack.configure({ recoverSnapshot: "snapshot.db" });
        const { ok, text } = await stack.up();
        assert.deepEqual(
            [ok, /no place for a safety copy/.test(text), await get("state")],
            [false, true, "later"],
            text,
        );
    });

    it("restores that upload with one key once it has no keys, and deletes it", async () => {
        await cliOk(stack, "etcdctl -- del '' --from-key");
        await stack.upped();
        assert.equal(await get("state"), "saved");
        await assertNothingIsLeft();
    });

    const log = () => stack.kubectl("logs", `job/${stack.name}-restore-now`, "-c", "place");
    const state = (key: string) =>
        stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", `jsonpath={.data.${key}}`);
    const MOMENTS: Record<string, () => Promise<unknown>> = {
        "the Job starts": () => stack.kubectl("get", "job", `${stack.name}-restore-now`),
        "the data is tested": async () => /restoring the snapshot/.test(await log()),
        "writes are stopped": async () => /stopping client writes/.test(await log()),
        "the member restores": () => state("recovery-begun"),
    };
    for (const [moment, hasCome] of Object.entries(MOMENTS)) {
        it(`finishes when it runs again after a kill while ${moment}`, async () => {
            await put("state", "later");
            await killedWhen(stack, `restore ${directory}/snapshot.db --yes`, hasCome, directory);
            await run("etcd-cluster restore snapshot.db");
            assert.equal(await get("state"), "saved");
            await assertNothingIsLeft();
        });
    }

    /** Kills the Job's pod without a chance to clean up. */
    async function killPod(): Promise<void> {
        const field = 'jsonpath={..containerStatuses[?(@.name=="place")].containerID}';
        const id = await stack.kubectl("get", "pods", "-l", `job-name=${stack.name}-restore-now`, "-o", field);
        killContainer(id.replace(/^.*\/\//, ""));
    }

    it("takes writes again by itself if the Job's pod is killed while writes are stopped, and no command is attached", async () => {
        // Writes stop only for a moment, so the Job's next step is refused until it is killed.
        const rules = [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["UPDATE"] }];
        const isSame = "object.?data.?rollback == oldObject.?data.?rollback";
        const items = policy(stack.namespace, { "kubernetes.io/metadata.name": stack.namespace }, rules, [
            [isSame, "held"],
        ]);
        const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
        const isStopped = async () => /NOSPACE/.test(await cliOk(stack, "etcdctl -- alarm list"));
        await put("state", "later");
        await kubectlWith(list, "apply", "-f", "-");
        try {
            await killedWhen(
                stack,
                `restore ${directory}/snapshot.db --yes`,
                MOMENTS["writes are stopped"]!,
                directory,
            );
            await waitFor("the alarm", isStopped);
            await killPod();
            await waitFor("the writes to resume", async () => !(await isStopped()), { limit: 180 });
        } finally {
            await kubectlWith(list, "delete", "-f", "-");
        }
        assert.equal(await get("state"), "later");
        // The new pod has lost the file, and ends once it misses the command.
        const failed = ["get", "job", `${stack.name}-restore-now`, "-o", "jsonpath={.status.failed}"];
        await waitFor("the Job to end", () => stack.kubectl(...failed), { limit: 180 });
    });

    it("still checks the logins if the Job is killed while the member restores", async () => {
        const earlier = await state("rollback");
        const claimed = waitFor("the claim", async () => (await state("rollback")) !== earlier, { limit: 600 });
        await Promise.all([run("etcd-cluster restore snapshot.db"), claimed.then(killPod)]);
        assert.deepEqual([await get("state"), await state("logins-recovered")], ["saved", await state("recovered")]);
        await assertNothingIsLeft();
    });
});
