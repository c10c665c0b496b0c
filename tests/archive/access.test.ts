// `access`, and the doctor's check of the clients' logins, against a plain etcd.
import assert from "node:assert/strict";

import type { Finding } from "../../cli/diagnosis/finding";
import type { Report } from "../../cli/features/access/report";
import type { Note } from "../../cli/features/doctor/rejected-clients";
import { Clients } from "../support/archive/clients";
import { CommandLine, type RunOptions } from "../support/archive/command";
import { Members, VERSIONS } from "../support/archive/members";
import { login, put } from "../support/shell/client";

const ORDERS = "orders-a1b2c3d4";

describe("access", () => {
    let members: Members;
    let command: CommandLine;
    let clients: Clients;

    async function start(version?: string): Promise<void> {
        members = await Members.start({ version });
        command = new CommandLine(members);
        clients = new Clients(members, command);
        await clients.add("orders", { namespace: "shop" });
    }

    afterEach(() => members.remove());

    async function run(status: number, words: string, options?: RunOptions): Promise<string> {
        clients.publish();
        const outcome = await command.run(words, options);
        const text = outcome.stdout + outcome.stderr;
        assert.equal(outcome.status, status, text);
        for (const password of [members.password, ...Object.values(clients.passwords)]) {
            assert.ok(!text.includes(password) && !text.includes(btoa(password)), "a password was printed");
        }
        return outcome.stdout || outcome.stderr;
    }

    const report = async (key = "") => JSON.parse(await run(0, `access ${key} -o json`)) as Report;
    const differences = async () => (await report()).differences.map(({ client, id }) => `${client} ${id}`);
    const changePassword = (name: string) => members.call("auth/user/changepw", { name, password: "another" });
    const enter = (user: string, password = clients.passwords[user]!) =>
        login(members.url(), password, undefined, user);

    async function doctor(): Promise<{ findings: Finding[]; unchecked: string }> {
        const { findings, notes } = JSON.parse(await run(4, "doctor -o json")) as {
            findings: Finding[];
            notes: Note[];
        };
        return {
            findings,
            unchecked: notes.flatMap(({ id, text }) => (id === "logins-unchecked" ? text : [])).join(),
        };
    }

    it("shows who can use a key, and marks the users that someone added", async () => {
        await start();
        await clients.add("other");
        await members.call("auth/role/add", { name: "reader" });
        await members.call("auth/role/grant", { name: "reader", perm: { key: btoa("/o"), range_end: btoa("/q\x1b") } });
        await members.call("auth/user/add", { name: "bi\x1b[2J", password: "any" });
        await members.call("auth/user/add", { name: "idle", password: "any" });
        await members.call("auth/user/grant", { user: "bi\x1b[2J", role: "reader" });
        assert.deepEqual((await run(0, "access /orders/17")).split("\n"), [
            "Users who can read or write the key /orders/17:",
            "",
            "USER             CLIENT         RIGHTS     KEYS                           ROLE",
            "bi?[2J           (not managed)  read       keys from /o to before /q\\x1b  reader",
            "orders-a1b2c3d4  orders         readwrite  prefix /orders/                client:orders-a1b2c3d4",
            "root             -              readwrite  all keys                       root",
            "",
            "The clients' users and Secrets match the config.",
            "",
        ]);
        assert.match(await run(0, "access"), /^idle +\(not managed\) +none .*^other-a1b2c3d4 +other +readwrite/ms);
        await members.call("auth/disable");
        assert.match(await run(0, "access"), /^Auth is off, so everyone who reaches etcd can read and write every key/);
    });

    for (const version of VERSIONS) {
        it(`finds and repairs each change to a client's user, under NOSPACE in etcd ${version}`, async () => {
            await start(version);
            await clients.add("boss", { admin: true });
            await clients.add("cert", { certificate: true });
            for (const name of ["gone", "narrow", "nopass", "wide"]) {
                await clients.add(name);
            }
            await changePassword(ORDERS);
            await members.call("auth/user/revoke", { name: "boss-a1b2c3d4", role: "root" });
            for (const name of ["cert", "gone", "nopass"]) {
                await members.call("auth/user/delete", { name: `${name}-a1b2c3d4` });
            }
            await members.call("auth/role/delete", { role: "client:gone-a1b2c3d4" });
            await members.call("auth/user/add", { name: "nopass-a1b2c3d4", options: { no_password: true } });
            const perm = { permType: "READ", key: btoa("/narrow/"), range_end: btoa("/narrow0") };
            await members.call("auth/role/grant", { name: "client:narrow-a1b2c3d4", perm });
            await members.call("auth/user/grant", { user: "wide-a1b2c3d4", role: `client:${ORDERS}` });
            await members.call("maintenance/alarm", { action: "ACTIVATE", memberID: "1", alarm: "NOSPACE" });
            assert.deepEqual(await differences(), [
                "orders password-changed",
                "boss permission-missing",
                "cert user-missing",
                "gone user-missing",
                "narrow permission-missing",
                "nopass password-changed",
                "nopass permission-missing",
                "wide access-surplus",
            ]);

            await run(0, "access --repair --yes");
            assert.deepEqual(await differences(), ["wide access-surplus"]);
            await members.call("maintenance/alarm", { action: "DEACTIVATE", memberID: "1", alarm: "NOSPACE" });
            for (const name of ["orders", "gone", "narrow", "nopass"]) {
                await put(members.url(), `/${name}/1`, "a", await enter(`${name}-a1b2c3d4`));
            }
        });
    }

    it("lets the doctor name a changed password, with a repair that works as printed", async () => {
        await start();
        await changePassword(ORDERS);
        const [finding, ...others] = (await doctor()).findings;
        assert.equal(
            finding?.problem,
            `The client orders is locked out: the password of ${ORDERS} in etcd is no longer the one in the Secret db-client-orders.`,
        );
        assert.deepEqual(others, []);
        assert.match(finding.advice!, /has leaked, replace it instead: etcd-cluster rotate login orders/);
        await run(0, "access --repair --dry-run");
        await enter(ORDERS, "another");
        await run(0, finding.next.replace("etcd-cluster ", ""), { atPrompt: async () => {} });
        await enter(ORDERS);
        await run(0, "doctor");
    });

    it("claims nothing about a Secret that it could not read", async () => {
        await start();
        await clients.add("near");
        delete clients.secrets["infra/db-client-near"];
        clients.forbidden = ["shop"];
        const partly = await doctor();
        assert.deepEqual(
            partly.findings.map(({ id }) => id),
            ["client-secret-missing"],
        );
        assert.match(partly.unchecked, /^The Secrets of orders were not read.*Forbidden/);

        await changePassword(ORDERS);
        clients.forbidden = ["infra", "shop"];
        await members.call("auth/user/delete", { name: "near-a1b2c3d4" });
        const blind = await doctor();
        assert.deepEqual(
            blind.findings.map(({ id }) => id),
            ["client-user-missing"],
        );
        assert.match(blind.unchecked, /passwords and permissions were not checked.*Forbidden/);
        assert.match(await run(3, "access --repair --yes"), /permission to get the Secrets of namespace infra/);
    });

    it("keeps a working login that differs from the config, and the old user of a rotation locked out", async () => {
        await start();
        await clients.add("orders", { namespace: "shop", suffix: "00000old" });
        await changePassword("orders-00000old");
        clients.secrets["shop/db-client-orders"]!.data.password = btoa("another");
        assert.deepEqual(await differences(), ["orders secret-rejected"]);
        await changePassword(ORDERS);
        assert.deepEqual(await differences(), ["orders secret-changed"]);
        await run(0, "access --repair");
        await enter(ORDERS, "another");
        await assert.rejects(enter("orders-00000old"), /authentication failed/);
    });

    it("brings back no user that an update is deleting, even if that begins at the prompt", async () => {
        await start();
        await members.call("auth/user/delete", { name: ORDERS });
        const atPrompt = async () => {
            command.state.revoked = "pending";
            await command.refresh();
        };
        assert.match(await run(3, "access --repair", { atPrompt }), /an update of the users is unfinished/);
        await assert.rejects(enter(ORDERS), /authentication failed/);
        const { differences: found, unchecked } = await report();
        assert.deepEqual([found, unchecked.length], [[], 1]);
    });

    it("finds one changed password among 100 clients, with one login each, on all members", async () => {
        await start();
        command.replicas = 3;
        for (let index = 1; index < 100; index++) {
            await clients.add(`app${index}`);
        }
        await changePassword("app50-a1b2c3d4");
        const logins = () => members.metric('grpc_server_started_total{grpc_method="Authenticate".*}');
        const before = await logins();
        assert.deepEqual(await differences(), ["app50 password-changed"]);
        assert.equal((await logins()) - before, 100 + 3, "the clients, and root on each member");
    });
});
