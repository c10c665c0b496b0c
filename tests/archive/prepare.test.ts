// What a restore does to the source before it serves: its logins, its leases, and the checks of its version and size.
import assert from "node:assert/strict";
import { createHash, randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { volumeSizeFor } from "../../components/etcd-cluster/settings/formats/database-quota";
import { TESTED_VERSIONS } from "../../components/etcd-cluster/settings/formats/versions";
import { must } from "../../tools/support/run";
import { ETCD, OTHER_ETCDS, PREVIOUS_ETCD } from "../../tools/toolchain/pins";
import { Members, VERSIONS } from "../support/archive/members";
import {
    addClient,
    addUser,
    clientLines,
    etcdctl,
    Preparation,
    saveSnapshot,
    type Request,
} from "../support/archive/prepare";
import { base64 } from "../support/shell/client";
import { TestCa } from "../support/shell/tls";

const ETCD_34 = Object.keys(OTHER_ETCDS).find((each) => each.startsWith("3.4."))!;
const MEBI = 2 ** 20;
const REJECTED = "authentication failed";
const ODD_NAMES = [
    "two words",
    `it's "quoted"`,
    "back\\nslash",
    "größe 日本 🙂",
    "line\nbreak\t",
    "$(id) <&> %s",
    "-x",
];

const cleanUps: (() => Promise<void>)[] = [];

async function cluster(version = ETCD): Promise<Members> {
    const members = await Members.start({ version });
    cleanUps.push(() => members.remove());
    return members;
}

function preparation(request: Request): Preparation {
    const prepared = new Preparation(request);
    cleanUps.push(() => prepared.stop());
    return prepared;
}
const restore = (request: Request) => preparation(request).restore();

/** A snapshot of another stack, with a client, a user with the role root, and two keys. */
async function production(version = ETCD): Promise<{ source: Members; snapshot: string }> {
    const source = await cluster(version);
    await addClient(source, "app-prod", "prod");
    await addUser(source, "ops", "secret");
    await source.call("auth/user/grant", { user: "ops", role: "root" });
    await source.put("a", "1");
    await source.put("b", "2");
    return { source, snapshot: await saveSnapshot(source) };
}

describe("preparing a restore", () => {
    afterEach(async () => {
        for (const cleanUp of cleanUps.splice(0).reverse()) {
            await cleanUp();
        }
    });

    for (const version of [ETCD_34, ...VERSIONS]) {
        describe(`with etcd ${version}`, () => {
            it("keeps a rotated login and a deleted user out of a rollback, and the current logins in", async () => {
                const stack = await cluster(version);
                await addClient(stack, "app-old", "leaked");
                await addUser(stack, "fired", "secret");
                await addUser(stack, "ops", "secret");
                const unchanged = await addClient(stack, "web", "changed in the source");
                await stack.put("key", "value");
                const snapshot = await saveSnapshot(stack);
                await stack.call("auth/user/delete", { name: "app-old" });
                await stack.call("auth/role/delete", { role: "client:app-old" });
                await stack.call("auth/user/delete", { name: "fired" });
                await stack.call("auth/role/revoke", { role: "role of ops", key: base64("ops") });
                const clients = [...(await addClient(stack, "app-new", "current")), "user web word", unchanged[1]!];

                const restored = await restore({ snapshot, stack, isServing: true, clients });
                assert.equal(await restored.access("app-old", "leaked"), REJECTED);
                assert.equal(await restored.access("fired", "secret"), REJECTED);
                assert.equal(await restored.access("ops", "secret"), "permission denied");
                assert.equal(await restored.access("app-new", "current"), "allowed");
                assert.equal(await restored.access("app-new", "current", "key"), "permission denied");
                assert.equal(await restored.access("web", "word"), "allowed");
                assert.equal(await restored.access(), "user name is empty");
                assert.deepEqual(restored.users, { from: "cluster", coming: ["ops"], leftOut: ["app-old", "fired"] });
                assert.deepEqual([restored.data.keys, restored.data.cluster!.size.keys], [1, 1]);
            });

            it("lets no lease expire while the users are set", async () => {
                const stack = await cluster(version);
                const { ID } = await stack.call("lease/grant", { TTL: 2 });
                await stack.put("lock", "held", ID);
                const snapshot = await saveSnapshot(stack);
                // Hashing these passwords takes longer than the lease lasts.
                const clients = [...Array(6).keys()].flatMap((each) => clientLines(`app-${each}`, "word"));
                const prepared = preparation({ snapshot, stack, clients, env: { ETCD_BCRYPT_COST: "13" } });
                assert.equal(await prepared.prepare(), undefined);
                assert.equal(await prepared.countLeases(), 1);
            });

            it("checks the logins in a cluster that requires client certificates", async () => {
                const stack = await cluster(version);
                const ca = await TestCa.make();
                const files = await ca.sign({ commonName: "set", dnsNames: [], ipAddresses: ["127.0.0.1"] });
                for (const [name, text] of Object.entries(files)) {
                    fs.writeFileSync(path.join(stack.directory, name), text);
                }
                const request = { snapshot: await saveSnapshot(stack), stack, clients: clientLines("app", "word") };
                const prepared = preparation({ ...request, env: { TLS_DIR: stack.directory, LIVE_SECONDS: "5" } });
                assert.equal(await prepared.prepare(), undefined);
                await prepared.serve();
                assert.equal(await prepared.check(prepared.secureUrl), undefined);
            });

            it("shrinks a source that its history makes larger than the quota", async () => {
                const stack = await cluster(version);
                await stack.flood(3000, () => randomBytes(3000));
                const snapshot = await saveSnapshot(stack);
                const quota = 6 * MEBI;
                assert.ok(fs.statSync(snapshot).size > 1.5 * quota);
                const restored = await restore({ snapshot, stack, env: { QUOTA_BYTES: String(quota) } });
                assert.equal(restored.data.keys, 1000);
                assert.ok(Number((await restored.call("maintenance/status")).dbSize) < quota);
                assert.ok(restored.data.bytes < quota);
            });
        });
    }

    for (const version of VERSIONS) {
        it(`keeps the passwords, roles and odd names of a serving cluster's users with etcd ${version}`, async () => {
            const { source, snapshot } = await production(version);
            const stack = await cluster(version);
            for (const name of ODD_NAMES) {
                await addUser(stack, name, "old");
                await stack.call("auth/user/changepw", { name, password: `for ${name}` });
            }
            await addUser(stack, "certified");
            const perm = [
                { key: "AP8B", range_end: "AA==" },
                { permType: "WRITE", key: "/w==", range_end: "//4=" },
            ];
            await stack.call("auth/role/add", { name: "binary" });
            for (const each of perm) {
                await stack.call("auth/role/grant", { name: "binary", perm: each });
            }
            const clients = await addClient(stack, "app", "word");
            await stack.call("auth/user/grant", { user: "app", role: "role of -x" });

            const restored = await restore({ snapshot, stack, isServing: true, clients });
            for (const name of ODD_NAMES) {
                assert.equal(await restored.access(name, `for ${name}`), "allowed", name);
                assert.deepEqual(
                    [await restored.access(name, "old"), await restored.access(name)],
                    [REJECTED, REJECTED],
                );
            }
            assert.equal(await restored.access("app", "word", "-x"), "allowed");
            assert.match(await restored.access("certified"), /no password user|authentication failed/);
            assert.deepEqual((await restored.call("auth/role/get", { role: "binary" })).perm, perm);
            assert.equal(await restored.access("ops", "secret"), REJECTED);
            assert.equal(await restored.access("app-prod", "prod"), REJECTED);
            assert.equal(await restored.access("root", source.password), REJECTED);
            const { roles } = await stack.call("auth/role/list");
            assert.deepEqual((await restored.call("auth/role/list")).roles, [...roles, "root"]);
            const { from, coming, leftOut } = restored.users;
            assert.deepEqual([from, leftOut], ["cluster", ["app-prod", "ops"]]);
            assert.deepEqual(coming.sort(), [...ODD_NAMES, "certified"].sort());
            assert.equal(String(restored.data.cluster!.authRevision), (await stack.call("auth/status")).authRevision);
        });
    }

    for (const [title, isServing] of [
        ["a new or lost cluster", false],
        ["a serving cluster with no keys and only its clients", true],
    ] as const) {
        it(`gives ${title} the source's users, but not the source's clients`, async () => {
            const { snapshot } = await production();
            const stack = await cluster();
            const clients = [...(await addClient(stack, "app", "word")), ...(await addClient(stack, "certified"))];
            const restored = await restore({ snapshot, stack, isServing, clients });
            assert.equal(await restored.access("ops", "secret", "a"), "allowed");
            assert.equal(await restored.access("app-prod", "prod"), REJECTED);
            assert.equal(await restored.access("app", "word"), "allowed");
            assert.deepEqual(restored.users, { from: "source", coming: ["ops"], leftOut: ["app-prod"] });
            assert.deepEqual([restored.data.keys, restored.data.cluster?.size.keys], [2, isServing ? 0 : undefined]);
        });
    }

    it("gives a serving cluster with keys none of the source's users, and takes no snapshot of it for its clients", async () => {
        const { snapshot } = await production();
        const stack = await cluster();
        const clients = await addClient(stack, "app", "word");
        const revision = await stack.put("key", "value");
        const restored = await restore({ snapshot, stack, isServing: true, clients });
        assert.equal(await restored.access("ops", "secret"), REJECTED);
        assert.deepEqual((await restored.call("auth/role/list")).roles, ["client:app", "root"]);
        assert.deepEqual(restored.users, { from: "cluster", coming: [], leftOut: ["app-prod", "ops"] });
        assert.equal(restored.data.cluster!.size.revision, revision);
        assert.ok(restored.data.cluster!.size.bytes > 0);
        assert.doesNotMatch(restored.log, /taking a snapshot/);
    });

    it("takes the source's users instead with --users, and names those of the cluster as left out", async () => {
        const { source } = await production();
        const stack = await cluster();
        for (const name of ODD_NAMES) {
            await addUser(source, name, "source");
            await addUser(stack, name, "cluster");
        }
        await addUser(stack, "only here", "cluster");
        const snapshot = await saveSnapshot(source);
        const restored = await restore({ snapshot, stack, isServing: true, env: { SOURCE_USERS: "yes" } });
        assert.equal(await restored.access("two words", "source"), "allowed");
        assert.equal(await restored.access("only here", "cluster"), REJECTED);
        const { from, coming, leftOut } = restored.users;
        assert.deepEqual([from, leftOut], ["source", ["app-prod", "only here"]]);
        assert.deepEqual(coming.sort(), [...ODD_NAMES, "ops"].sort());
    });

    it("gives a client only its configured access, whatever it had in the source", async () => {
        const stack = await cluster();
        await addUser(stack, "ops", "secret");
        const clients = await addClient(stack, "app", "word");
        await stack.call("auth/role/grant", { name: "client:app", perm: { key: base64("wide") } });
        await stack.call("auth/user/grant", { user: "app", role: "root" });
        await stack.call("auth/user/grant", { user: "app", role: "role of ops" });
        await stack.call("auth/user/grant", { user: "ops", role: "client:app" });
        await addClient(stack, "was-certified");
        clients.push(...clientLines("was-certified", "word"), "user boss word", "admin boss");
        const restored = await restore({ snapshot: await saveSnapshot(stack), stack, clients });
        assert.deepEqual((await restored.call("auth/user/get", { name: "app" })).roles, ["client:app"]);
        assert.equal(await restored.access("app", "word", "wide"), "permission denied");
        assert.equal(await restored.access("app", "word"), "allowed");
        assert.equal(await restored.access("ops", "secret", "app"), "allowed");
        assert.equal(await restored.access("boss", "word", "wide"), "allowed");
    });

    it("leaves a rollout nothing to change, with 100 clients", async () => {
        const stack = await cluster();
        const names = [...Array(100).keys()].map((each) => `app-${each}`);
        for (const name of names) {
            await addClient(stack, `${name}-old`, "old");
        }
        const clients = names.flatMap((name) => clientLines(name, "word"));
        clients.push(
            "admin app-0",
            "grant app-1 read AA== AA==",
            `grant app-2 write ${base64("/a/")} ${base64("/a0")}`,
        );
        const restored = await restore({ snapshot: await saveSnapshot(stack), stack, clients });
        assert.equal(restored.users.leftOut.length, 100);
        const { authRevision } = await restored.call("auth/status");
        const rollout = `
            for each in lib/env lib/text lib/log lib/etcd rollout/grants rollout/applied rollout/clients; do . "$SCRIPTS_DIR/$each.sh"; done
            clients_find_voter() { VOTER=${restored.url}; }
            revocation_record() { :; }; logins_record() { :; }; cluster_state_get() { :; }; applied_record() { :; }
            clients_reconcile`;
        await must([`${stack.bin}/sh`, "-c", rollout], { env: restored.environment });
        assert.equal((await restored.call("auth/status")).authRevision, authRevision);
    });

    it("turns auth on in a source that has it off, and lists the users that this makes usable", async () => {
        const { source } = await production();
        await source.call("auth/disable");
        await etcdctl(source, "user", "delete", "root");
        await etcdctl(source, "user", "add", "root", "--no-password");
        const restored = await restore({ snapshot: await saveSnapshot(source), stack: await cluster() });
        assert.deepEqual(
            [await restored.access(), await restored.access("ops", "secret")],
            ["user name is empty", "allowed"],
        );
        assert.deepEqual(restored.users.coming, ["ops"]);
        assert.equal(fs.existsSync(`${restored.dataDirectory}/unprotected`), false);
    });

    it("turns auth off if the stack has it off, and keeps root only where the cluster has one", async () => {
        const { snapshot } = await production();
        const stack = await cluster();
        await stack.call("auth/disable");
        for (const isServing of [false, true]) {
            const clients = clientLines("app", "word");
            const restored = await restore({ snapshot, stack, isServing, clients, env: { AUTH: "off" } });
            assert.equal(await restored.access(), "allowed");
            assert.deepEqual((await restored.call("auth/user/list")).users, [
                "app",
                "ops",
                ...(isServing ? ["root"] : []),
            ]);
            assert.ok(fs.existsSync(`${restored.dataDirectory}/unprotected`));
        }
    });

    it("disarms the source's alarms", async () => {
        const stack = await cluster();
        await stack.call("maintenance/alarm", { action: "ACTIVATE", memberID: "1", alarm: "NOSPACE" });
        const restored = await restore({ snapshot: await saveSnapshot(stack), stack });
        assert.equal((await restored.call("maintenance/alarm")).alarms, undefined);
    });

    it("reads the current users of a bare database, whichever meta page is newer, and a role that overflows a page", async () => {
        const stack = await cluster();
        await addUser(stack, "ops", "secret");
        await stack.call("auth/role/grant", { name: "role of ops", perm: { key: base64("k".repeat(10_000)) } });
        const newerPages = new Set<boolean>();
        for (let round = 0; newerPages.size < 2; round++) {
            await addUser(stack, `user-${round}`, "secret");
            await stack.kill(0, "SIGTERM");
            const database = fs.readFileSync(path.join(stack.dataOf(0), "member/snap/db"));
            newerPages.add(database.readBigUInt64LE(64) > database.readBigUInt64LE(database.readUInt32LE(24) + 64));
            const snapshot = path.join(stack.directory, "bare.db");
            fs.writeFileSync(snapshot, Buffer.concat([database, createHash("sha256").update(database).digest()]));
            await stack.launch(0);
            const restored = await restore({ snapshot, stack });
            assert.ok(restored.users.coming.includes(`user-${round}`));
            assert.equal(await restored.access("ops", "secret", "k".repeat(10_000)), "allowed");
        }
    });

    it("restores a source of an older etcd", async () => {
        const { snapshot } = await production(ETCD_34);
        const restored = await restore({ snapshot, stack: await cluster() });
        assert.equal(await restored.access("ops", "secret", "a"), "allowed");
    });

    describe("refuses", () => {
        it("a user whose password etcd 3.4 cannot keep, with two choices that work", async () => {
            const stack = await cluster(ETCD_34);
            await stack.put("key", "value");
            const request = { snapshot: await saveSnapshot(stack), stack, isServing: true };
            await addUser(stack, "new colleague", "secret");
            assert.match(
                (await preparation(request).prepare())!,
                /^login: cannot keep user "new colleague" .* Delete them .* --users$/,
            );
            await restore({ ...request, env: { SOURCE_USERS: "yes" } });
            await stack.call("auth/user/delete", { name: "new colleague" });
            await restore(request);
        });

        it("a user whose name is not UTF-8, instead of keeping it under another name", async () => {
            // etcdctl 3.7 cannot send such a name.
            const stack = await cluster(PREVIOUS_ETCD);
            const request = { snapshot: await saveSnapshot(stack), stack, isServing: true };
            const add = `etcdctl --endpoints="$1" --user="root:$2" user add "$(printf 'caf\\351'):secret"`;
            await must([`${stack.bin}/sh`, "-c", add, "sh", stack.url(), stack.password], { env: { PATH: stack.bin } });
            assert.match((await preparation(request).prepare())!, /^login: cannot keep user "caf.*--users$/);
        });

        it("a source from a newer etcd, with the version that fits", async () => {
            const { snapshot } = await production();
            const stack = await cluster(PREVIOUS_ETCD);
            const prepared = preparation({ snapshot, stack });
            const fitting = Object.values(TESTED_VERSIONS).at(-1)!;
            assert.match((await prepared.prepare())!, new RegExp(`^version: .* Set version to ${fitting} `));
            assert.equal(fs.existsSync(prepared.dataDirectory), false);
        });

        it("a source whose keys exceed the quota, with sizes that fit", async () => {
            const stack = await cluster();
            await stack.flood(1000, () => randomBytes(6000));
            const snapshot = await saveSnapshot(stack);
            const failure = await preparation({ snapshot, stack, env: { QUOTA_BYTES: String(4 * MEBI) } }).prepare();
            const advice = /^size: .* quotaBackendBytes to (\d+)Mi and storageSize to at least (\d+)Mi/.exec(failure!)!;
            const quota = Number(advice[1]) * MEBI;
            assert.equal(Number(advice[2]) * MEBI, volumeSizeFor(quota));
            const { bytes } = (await restore({ snapshot, stack, env: { QUOTA_BYTES: String(quota) } })).data;
            // The backup of a full database is a little larger than its quota.
            await restore({ snapshot, stack, env: { QUOTA_BYTES: String(Math.floor(bytes * 0.98)) } });
        });

        it("a file that is truncated, has a wrong hash, or has a damaged structure", async () => {
            const { source: stack, snapshot } = await production();
            const intact = fs.readFileSync(snapshot);
            const failureOf = (content: Buffer) => {
                fs.writeFileSync(snapshot, content);
                return preparation({ snapshot, stack }).prepare();
            };
            const broken = Buffer.from(intact.subarray(0, -32)).fill(0xff, 2 * intact.readUInt32LE(24));
            assert.match((await failureOf(intact.subarray(0, 9000)))!, /^restore: the snapshot has no hash/);
            assert.match((await failureOf(Buffer.concat([broken, intact.subarray(-32)])))!, /does not match its hash/);
            const hash = createHash("sha256").update(broken).digest();
            assert.match((await failureOf(Buffer.concat([broken, hash])))!, /^restore: the snapshot cannot be read/);
        });

        it("to guess the users of a cluster that it cannot read", async () => {
            const { source: stack, snapshot } = await production();
            await stack.call("auth/user/changepw", { name: "root", password: "another" });
            const failure = await preparation({ snapshot, stack, isServing: true }).prepare();
            assert.match(failure!, /^login: cannot read the users of the cluster .*authentication failed/);
        });

        it("to report success if a client cannot log in, or auth is off", async () => {
            const stack = await cluster();
            const clients = [...(await addClient(stack, "app", "word")), ...clientLines("web", "word")];
            const request = { snapshot: await saveSnapshot(stack), stack, clients, env: { LIVE_SECONDS: "2" } };
            const failureAtStack = async () => {
                const prepared = preparation(request);
                assert.equal(await prepared.prepare(), undefined);
                return prepared.check(stack.url());
            };
            assert.match((await failureAtStack())!, /^login: user web cannot log in/);
            await stack.call("auth/disable");
            assert.match((await failureAtStack())!, /auth is off, and should be on/);
        });
    });
});
