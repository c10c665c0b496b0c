// `etcd-cluster rotate` and `migrate` on a stack. One member keeps the updates short; the fault matrix migrates under load.
import assert from "node:assert/strict";

import { servedTo } from "../../support/certificates";
import { cli, cliOk, killedWhen, shell } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";
import { OpenWatch } from "../../support/shell/watch";

const PAUSED = 4;

describe("etcd-cluster's procedures", function () {
    this.bail(true);
    let stack: EtcdStack;
    let view: EtcdView;

    const config = async () => JSON.parse((await shell(stack, "pulumi config --json --show-secrets")).stdout);
    const secret = async (name: string, key: string) =>
        atob(await stack.kubectl("get", "secret", name, "--ignore-not-found", "-o", `jsonpath={.data.${key}}`));

    async function exits(expected: number, words: string): Promise<string> {
        const { status, stdout, stderr } = await cli(stack, words);
        assert.equal(status, expected, stdout + stderr);
        return stdout + stderr;
    }

    before(async () => {
        stack = await EtcdStack.create({ replicas: 1, tls: "off", clients: { orders: { access: [{ prefix: "/" }] } } });
        await stack.upped();
        view = await EtcdView.of(stack);
    });

    afterEach(async () => assert.equal((await config())["stack:procedure"], undefined));

    after(() => stack?.remove());

    it("change nothing in a dry run, for a program of the user's, or beside other changes", async () => {
        const before = await config();
        assert.match(await exits(0, "migrate tls generated --dry-run"), /1\. [^]*Pause: [^]*3\. Only HTTPS/);
        const printed = await shell(stack, `cd / && etcd-cluster -n ${stack.namespace} rotate login orders`);
        assert.match(printed.stdout, /^ {2}clients\.orders\.generations: \[2,1\]$/m);
        assert.match(await exits(3, "migrate tls cert-manager --issuer a/b/c --yes"), /tlsIssuer[^]*were reverted/);
        assert.deepEqual(await config(), before);
        await stack.configure({ replicas: 3 });
        assert.match(await exits(3, "rotate root-password --yes"), /has other changes/);
        await stack.configure({ replicas: 1 });
    });

    it("rotate a generated root password only once, although Pulumi is killed", async () => {
        const name = `${stack.name}-root-password`;
        await killedWhen(stack, "rotate root-password --yes", () =>
            stack.kubectl("get", "job", "-o", "jsonpath={.items[*].status.active}"),
        );
        const generated = await secret(name, "password");
        await stack.configure({ replicas: 3 });
        assert.match(await exits(3, "rotate root-password --yes"), /has other changes/);
        await stack.configure({ replicas: 1 });
        const output = await exits(0, "rotate root-password --yes");
        const old = view.password;
        view = await EtcdView.of(stack);
        assert.deepEqual([view.password, await secret(name, "previous")], [generated, ""]);
        assert.ok(!output.includes(old) && !output.includes(generated));
        await login(view.endpoint, generated);
        await assert.rejects(login(view.endpoint, old), /authentication failed/);
    });

    it("rotate a login, and pause while both users work", async () => {
        const read = () =>
            Promise.all(["password", "username"].map((key) => secret(`${stack.name}-client-orders`, key)));
        const logIn = ([password, user]: string[]) => login(view.endpoint, password!, undefined, user);
        const old = await read();
        assert.match(await exits(PAUSED, "rotate login orders --yes"), /Paused\. Restart the application/);
        await Promise.all([logIn(old), logIn(await read())]);
        assert.match(
            await exits(3, "rotate root-password --yes"),
            /Finish it first: etcd-cluster rotate login orders --stack \S+test /,
        );
        const watch = await OpenWatch.on(view.endpoint, "/orders/1", await logIn(old));
        await typed(stack, runbook("Rotate a login", "docs/clients.md")[0]!);
        assert.equal(watch.isOpen, false);
        await logIn(await read());
        await assert.rejects(logIn(old), /authentication failed/);
    });

    it("turn TLS on, also after a first step towards a Secret that does not exist", async () => {
        assert.match(await exits(1, "migrate tls secret --secret missing --yes"), /Secret missing does not exist/);
        await exits(PAUSED, "migrate tls generated --yes");
        assert.match(await exits(PAUSED, "migrate tls generated --yes"), /Paused\. Move all clients to HTTPS/);
        await login(view.endpoint, view.password);
        await exits(0, "migrate tls generated --yes");
        await assert.rejects(login(view.endpoint, view.password));
        view = await EtcdView.of(stack);
        await waitFor("a login over HTTPS", () => login(view.endpoint, view.password));
    });

    it("rotate the CA, and pause until clients trust both", async () => {
        const caCert = async () => (await stack.outputs()).caCert as string;
        const old = await caCert();
        await exits(PAUSED, "rotate ca --yes");
        const both = await caCert();
        await waitFor("the old certificate", () => servedTo(old, view.endpoint));
        await exits(0, "rotate ca --yes");
        await waitFor("the new certificate", () => servedTo(both, view.endpoint));
        await assert.rejects(servedTo(old, view.endpoint));
        assert.equal((await caCert()).match(/BEGIN/g)?.length, 1);
        view = await EtcdView.of(stack);
    });

    it("rotate a root password in the user's Secret, and in the stack's config", async () => {
        const [out, back] = runbook("Move the root password", "docs/tls-and-secrets.md");
        await typed(stack, out!);
        const watch = await OpenWatch.on(view.endpoint, "key", await login(view.endpoint, view.password));
        await cliOk(stack, "rotate root-password --yes");
        assert.equal(watch.isOpen, false);
        const second = await secret("etcd-root", "password");
        await login(view.endpoint, second);
        await assert.rejects(login(view.endpoint, view.password), /authentication failed/);
        assert.equal(await secret("etcd-root", "previous"), "");

        await typed(stack, back!, runbook("Rotate the root password", "docs/tls-and-secrets.md")[0]!);
        await login(view.endpoint, (await config())["etcd:rootPassword"].value);
        await assert.rejects(login(view.endpoint, second), /authentication failed/);
    });
});
