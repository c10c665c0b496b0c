// `etcd-cluster doctor` on a broken cluster. Each case asserts the diagnosis, and runs the printed command to repair it.
import assert from "node:assert/strict";

import { createBackupClaim, hasRequestedRestore, loseAllVolumes, ON_VOLUME } from "../../support/e2e/backups";
import { cli, cliOk, diagnosed, killedWhen, repaired } from "../../support/e2e/cli";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdStack } from "../../support/e2e/stack";
import { sleep, waitFor } from "../../support/shell/wait";

describe("etcd-cluster doctor", function () {
    this.bail(true);
    let stack: EtcdStack;

    before(async () => {
        stack = await EtcdStack.create({ backup: ON_VOLUME });
        await createBackupClaim(stack);
        await stack.upped();
        await cliOk(stack, "etcdctl -- put greeting hello");
        await cliOk(stack, "backup now");
        assert.equal(JSON.parse(await cliOk(stack, "backup list -o json")).length, 1);
    });

    afterEach(async () => assert.equal(await cliOk(stack, "etcdctl -- get greeting"), "greeting\nhello\n"));

    after(() => stack?.remove());

    it("repairs a cluster whose volumes are all lost", async () => {
        // A vetoed request stays in the config for the rest of these tests.
        await stack.configure({ recoverFrom: 0 });
        assert.match((await stack.up()).text, /refused to recover from ordinal 0/);
        await loseAllVolumes(stack);
        await repaired(stack, "all-volumes-lost", stack.name, "rollout-failed");
        await repaired(stack, "rollout-failed");
    });

    it("repairs a lost quorum, in which status works and the survivor cannot be replaced", async () => {
        await Promise.all([0, 1].map((ordinal) => loseDiskOf(stack, ordinal)));
        await diagnosed(stack, "quorum-lost");
        assert.match(
            (await cli(stack, "recover --dry-run")).stderr,
            new RegExp(`restarts the cluster from ${stack.name}-2`),
        );
        const { status, stdout } = await cli(stack, "status");
        assert.equal(status, 1);
        assert.match(stdout, new RegExp(`^${stack.name}-2 +[0-9a-f]+ .* \\d+ +0 +unhealthy$`, "m"));
        assert.equal((await cli(stack, "member replace 2 --yes")).status, 3);
        await repaired(stack, "quorum-lost");
    });

    it("is left alone by the superseded request in the stack's config", async () => {
        const state = async () =>
            JSON.parse(await stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", "jsonpath={.data}"));
        const before = await state();
        await stack.upped("--replace", "**:Job::*-rollout");
        const after = await state();
        assert.deepEqual([after.recovered, after["recovery-refused"]], [before.recovered, before["recovery-refused"]]);
    });

    it("is rolled back after one safety backup although the command is killed, but not recovered while it has a quorum", async () => {
        await cliOk(stack, "backup now");
        await cliOk(stack, "etcdctl -- put greeting mistake");
        assert.equal((await cli(stack, "recover --yes")).status, 3);
        await killedWhen(stack, "restore backup:latest --yes", () => hasRequestedRestore(stack));
        const output = await cliOk(stack, "restore backup:latest --yes");
        const backups = JSON.parse(await cliOk(stack, "backup list -o json"));
        assert.equal(backups.length, 3);
        assert.match(backups.at(-1).manifest.reason, /^before a rollback to /);
        assert.ok(output.includes(`To undo this: etcd-cluster restore backup:${backups.at(-1).name} `), output);
        assert.doesNotMatch(await stack.kubectl("get", "jobs,rolebindings,serviceaccounts", "-o", "name"), /-now$/m);
    });

    it("ignores a request of the command once Pulumi has changed its own", async () => {
        const read = (suffix: string, field: string) =>
            stack.kubectl("get", "configmap", `${stack.name}-${suffix}`, "-o", `jsonpath={${field}}`);
        const request = (data: object) =>
            stack.kubectl(
                "patch",
                "configmap",
                `${stack.name}-recovery-command`,
                "-p",
                JSON.stringify({ data: { ...data, expires: null } }),
            );
        const superseded = await read("recovery", ".metadata.resourceVersion");
        await stack.unset("recoverFrom");
        await stack.upped();
        await request({ request: "1 aaaaaaaa", "valid-for": superseded });
        await sleep(60_000);
        assert.doesNotMatch(await read("formation", ".data"), /aaaaaaaa/);
        // The same request is seen, and vetoed, if it is current.
        await request({ "valid-for": await read("recovery", ".metadata.resourceVersion") });
        await waitFor("the veto", async () => (await read("formation", ".data.recovery-refused")) === "1 aaaaaaaa", {
            limit: 60,
        });
    });

    it("gives no pod a permission that could start a recovery", async () => {
        const accounts = (
            await stack.kubectl("get", "serviceaccounts", "-o", "jsonpath={.items[*].metadata.name}")
        ).split(" ");
        assert.ok(accounts.includes(stack.name) && accounts.includes(`${stack.name}-backup`));
        const targets = [
            "configmap/NAME-recovery",
            "configmap/NAME-recovery-command",
            "job/NAME-restore-template",
            "job/NAME-replay-template",
        ];
        const actions = [
            ...["configmaps", "jobs", "rolebindings"].map((kind) => ["create", kind]),
            ...["patch", "update"].flatMap((verb) =>
                targets.map((target) => [verb, target.replace("NAME", stack.name)]),
            ),
        ];
        const may = (account: string, action: string[]) =>
            stack.kubectl("auth", "can-i", ...action, `--as=system:serviceaccount:${stack.namespace}:${account}`).then(
                () => true,
                () => false,
            );
        assert.ok(await may(stack.name, ["get", `configmap/${stack.name}-recovery-command`]));
        for (const account of accounts.filter((each) => each !== "deployer")) {
            for (const action of actions) {
                assert.ok(!(await may(account, action)), `${account} may ${action.join(" ")}`);
            }
        }
    });
});
