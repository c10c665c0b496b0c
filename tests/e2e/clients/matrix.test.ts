// The client matrix in docs/clients.md. Every example worker, by password and by certificate, and Patroni with
// PostgreSQL run together through one sequence of changes. Each step prints the longest write gap of each worker.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { WORKERS } from "../../../tools/toolchain/client-programs";
import { endingTomorrow, servedTo } from "../../support/certificates";
import { Patroni, type PatroniState } from "../../support/clients/patroni";
import { Worker } from "../../support/clients/worker";
import { mountSecret, presentCertificateOf, secretOf } from "../../support/e2e/application-secret";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { base64, call, login } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";

const TOKEN_SECONDS = 20;
/** A lease that is no longer renewed is gone after this time. */
const LEASE_SECONDS = 35;
const ORDERS = { access: [{ prefix: "/orders/" }] };

/** The certificate of a gateway client has no common name, so its workers cannot log in without their token. */
const CLIENTS = { password: { ...ORDERS, login: "gateway" }, certificate: { ...ORDERS, login: "certificate" } };
const NAMES = Object.keys(CLIENTS);

describe("applications", function () {
    this.bail(true);
    const workers = new Map<Worker, string>();
    let stack: EtcdStack;
    let view: EtcdView;
    let directory: string;
    let patroni: Patroni;
    let primary: PatroniState;

    /** Updates the applications' volumes, as the kubelet would. */
    const mountSecrets = () =>
        Promise.all([...NAMES, "patroni"].map((client) => mountSecret(stack, client, path.join(directory, client))));

    async function apply(settings: object = {}): Promise<void> {
        if (Object.keys(settings).length > 0) {
            await stack.configureAll(settings);
        }
        await stack.upped();
        await mountSecrets();
    }

    const forBothClients = (fields: object) => ({ clients: Object.fromEntries(NAMES.map((name) => [name, fields])) });

    /** Checks with etcd that the worker's key has never left its first lease. */
    async function holdsLease({ prefix, lease }: Worker): Promise<boolean> {
        const token = await login(view.endpoint, view.password);
        const { kvs = [] } = await call(view.endpoint, "kv/range", { key: base64(`${prefix}alive`) }, token);
        return (kvs as { lease: string; version: string }[]).some((kv) => kv.lease === lease && kv.version === "1");
    }

    function keepWorking(event: string, cause: () => Promise<unknown>): void {
        it(`keep working when ${event}`, async () => {
            workers.forEach((_, worker) => worker.begin());
            await cause();
            const all = [...workers.keys()];
            const found = await Promise.all(all.map((worker) => worker.check()));
            console.log(`      ${all.map(({ name }, n) => `${name} ${found[n]!.gap.toFixed(1)} s`).join(", ")}`);
            for (const [n, worker] of all.entries()) {
                assert.deepEqual(found[n]!.faults, [], worker.report);
                assert.ok(await holdsLease(worker), worker.report);
            }
            await patroni.write();
            assert.deepEqual(await patroni.state(), primary, patroni.report);
        });
    }

    before(async () => {
        directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "applications-"));
        stack = await EtcdStack.create({ tlsClientAuth: "true", authTokenTtl: `${TOKEN_SECONDS}s`, clients: CLIENTS });
        const [commands] = runbook("Declare the client", "examples/patroni/README.md") as [string];
        await typed(stack, commands.replace(/\bdatabases\b/, stack.namespace));
        await mountSecrets();
        await presentCertificateOf(stack, "password");
        view = await EtcdView.of(stack);
        for (const client of NAMES) {
            const options = { cwd: process.env.TEST_CLIENTS, secret: path.join(directory, client) };
            for (const [library, command] of Object.entries(WORKERS)) {
                if (library !== "gateway" || client === "password") {
                    const worker = new Worker(`${library}-${client}`, { ...options, command });
                    workers.set(worker, client);
                    await worker.started();
                }
            }
        }
        patroni = new Patroni(path.join(directory, "patroni"));
        await patroni.started();
        primary = await patroni.state();
        assert.deepEqual([primary.leader, primary.demotions], ["pg-0", []]);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(async () => {
        workers.forEach((_, worker) => worker.stop());
        await Promise.all([patroni?.stop(), stack?.remove()]);
    });

    keepWorking("the token lifetime passes", () => sleep((TOKEN_SECONDS + LEASE_SECONDS) * 1000));

    keepWorking("another client is added", () => apply({ clients: { other: ORDERS } }));

    keepWorking("another client is removed", () => stack.unsetAt("clients.other").then(() => apply()));

    keepWorking("their permissions are widened", () =>
        apply(forBothClients({ access: [...ORDERS.access, { prefix: "/invoices/" }] })),
    );

    keepWorking("their logins are rotated", async () => {
        await apply(forBothClients({ generations: [2, 1] }));
        for (const [worker, client] of workers) {
            const { username } = await secretOf(stack, client);
            await waitFor(`${worker.name} to switch`, () => worker.user === username, { report: () => worker.report });
        }
        for (const name of NAMES) {
            await stack.unsetAt(`clients.${name}.generations[1]`);
        }
        await apply();
    });

    keepWorking("the root password is rotated", async () => {
        await stack.configureSecret("previousRootPassword", view.password);
        await stack.configureSecret("rootPassword", "the-new-root-password");
        await apply();
        await stack.unset("previousRootPassword");
        view = await EtcdView.of(stack);
    });

    keepWorking("the members restart one at a time", () => apply({ autoCompaction: "2h" }));

    keepWorking("the cluster scales to five members and back", async () => {
        await apply({ replicas: 5 });
        await apply({ replicas: 3 });
    });

    keepWorking("a member loses its disk", async () => {
        const { id } = (await view.members())[1]!;
        await loseDiskOf(stack, 1);
        const isNew = async () => (await view.complete(3))[1]!.id !== id;
        await waitFor("a new member", isNew, { limit: 400, interval: 2000 });
    });

    keepWorking("the certificates are renewed", async () => {
        const before = await secretOf(stack, "certificate");
        const served = await servedTo(before["ca.crt"], view.endpoints[0]!);
        await stack.imported(endingTomorrow(await stack.exported()));
        await apply();
        assert.notEqual((await secretOf(stack, "certificate"))["tls.crt"], before["tls.crt"]);
        const isRenewed = async () => (await servedTo(before["ca.crt"], view.endpoints[0]!)) !== served;
        await waitFor("the members' new certificate", isRenewed, { limit: 240, interval: 2000 });
        await sleep(LEASE_SECONDS * 1000);
    });
});
