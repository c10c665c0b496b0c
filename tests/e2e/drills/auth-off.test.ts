// The settings that users of the Bitnami chart bring along: no auth, their own password Secret, compaction by revision
// and their own host names.
import assert from "node:assert/strict";

import { servedTo } from "../../support/certificates";
import { backUp, createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { call, login, put, readPrefix } from "../../support/shell/client";
import { trust } from "../../support/trust";

const KEY = "etcd-root-password";
const PASSWORD = "from-the-chart";
const SETTINGS = {
    replicas: 1,
    auth: "false",
    rootPasswordSecret: "chart",
    autoCompaction: "1000 revisions",
    tlsExtraNames: ["milvus-etcd.example.org", "192.0.2.7"] as never,
    backup: ON_VOLUME,
};

describe("a cluster with the settings of a Bitnami installation", function () {
    this.bail(true);
    let stack: EtcdStack;
    let endpoint: string;
    let ca: string;

    before(async () => {
        stack = await EtcdStack.create(SETTINGS);
        await createBackupClaim(stack);
        await stack.kubectl("create", "secret", "generic", "chart", `--from-literal=${KEY}=${PASSWORD}`);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(() => stack?.remove());

    it("fails at once if the Secret has no such key, and names the keys that it has", async () => {
        const { ok, text } = await stack.up();
        assert.equal(ok, false, text);
        assert.match(text, new RegExp(`no password in the key 'password'. Its keys are: ${KEY}\\.`));
    });

    it("comes up with the right key, warns, and serves anonymous clients", async () => {
        await stack.configure({ rootPasswordSecretKey: KEY });
        assert.match((await stack.upped()).text, /auth is false: .*Set clientNamespaces/);
        ({ endpoint, caCert: ca } = (await stack.outputs()) as Record<"endpoint" | "caCert", string>);
        trust(stack.namespace, ca);
        await put(endpoint, "greeting", "hello");
    });

    it("has the extra names in its certificate", async () => {
        await servedTo(ca, endpoint, "milvus-etcd.example.org");
        await assert.rejects(servedTo(ca, endpoint, "other.example.org"), /IP Address:192\.0\.2\.7|not in the cert/);
    });

    it("compacts by revision", async () => {
        const log = await stack.kubectl("logs", `${stack.name}-0`, "-c", "etcd");
        assert.match(log, /"auto-compaction-mode":"revision","auto-compaction-retention":"1µs"/);
    });

    it("scales and is backed up without auth", async () => {
        await stack.configure({ replicas: 2 });
        await stack.upped();
        const { members } = (await call(endpoint, "cluster/member/list", {})) as { members: unknown[] };
        assert.equal(members.length, 2);
        await backUp(stack, "without-auth");
    });

    it("requires the password once auth is on, also after an update that takes a backup first", async () => {
        await stack.configure({ replicas: 1 });
        await typed(stack, runbook("Turn authentication off", "docs/clients.md")[1]!);
        await assert.rejects(put(endpoint, "greeting", "changed"), /user name is empty/);
        const found = await readPrefix(endpoint, "greeting", await login(endpoint, PASSWORD));
        assert.deepEqual([...found.values()], ["hello"]);
        await backUp(stack, "with-auth");
    });

    it("serves anonymous clients once auth is off again", async () => {
        await typed(stack, runbook("Turn authentication off", "docs/clients.md")[0]!);
        await put(endpoint, "greeting", "changed");
    });
});
