// What a migration asks of its source besides keys, on every etcd version. etcd-client/README.md has the list.
import assert from "node:assert/strict";
import { once } from "events";
import * as http2 from "http2";

import { NUL } from "../../etcd-client/messages";
import { isFrozen, setFrozen } from "../../cli/features/migrate/chart/freeze";
import { trafficBetween, type Traffic } from "../../cli/features/migrate/chart/traffic";
import { must } from "../../tools/support/run";
import { Members, VERSIONS } from "../support/archive/members";
import { waitFor } from "../support/shell/wait";

const QUOTA = 8 * 2 ** 30;
const KEY = btoa("a");

const fetchMetrics = async (members: Members): Promise<string> => (await fetch(`${members.url()}/metrics`)).text();

const etcdctl = (members: Members, ...args: string[]): Promise<unknown> =>
    must([`${members.bin}/etcdctl`, `--endpoints=${members.url()}`, `--user=root:${members.password}`, ...args]);

async function trafficOf(members: Members, work: () => Promise<unknown>): Promise<Traffic> {
    const before = await fetchMetrics(members);
    await work();
    return trafficBetween(before, await fetchMetrics(members));
}

/** Reads the key "a" with RangeStream, which the product's client does not have. */
async function readAsStream(url: string, token: string): Promise<void> {
    const session = http2.connect(url);
    const headers = { ":method": "POST", ":path": "/etcdserverpb.KV/RangeStream", "content-type": "application/grpc" };
    const stream = session.request({ ...headers, te: "trailers", token });
    stream.end(Buffer.from("00000000030a0161", "hex"));
    await once(stream.resume(), "close").finally(() => session.destroy());
}

for (const version of VERSIONS) {
    describe(`a source with etcd ${version}`, () => {
        it("refuses puts and grants while it is frozen, also after a restart, but not deletions, renewals or new users", () =>
            Members.with({ version }, async (members, etcd) => {
                const { ID } = await members.call("lease/grant", { TTL: 600 });
                await members.put("a", "1");
                assert.equal(await isFrozen(etcd), false);
                await setFrozen(etcd, true);
                await setFrozen(etcd, true);
                const success = [{ request_put: { key: KEY } }];
                const assertRefusesWrites = async () => {
                    await assert.rejects(members.put("a", "2"), /space exceeded/);
                    await assert.rejects(members.call("kv/txn", { success }), /space exceeded/);
                    await assert.rejects(
                        members.call("kv/txn", { success: [{ request_txn: { success } }] }),
                        /space exceeded/,
                    );
                    await assert.rejects(members.call("lease/grant", { TTL: 600 }), /space exceeded/);
                };
                await assertRefusesWrites();
                await members.kill(0);
                await members.launch(0);
                await assertRefusesWrites();
                assert.equal((await members.call("kv/deleterange", { key: KEY })).deleted, "1");
                assert.equal((await members.call("lease/keepalive", { ID })).result.TTL, "600");
                await members.call("auth/user/add", { name: "app", password: "app" });

                const restarted = await members.connect();
                assert.ok(await isFrozen(restarted));
                await setFrozen(restarted, false);
                await setFrozen(restarted, false);
                assert.equal(await isFrozen(restarted).finally(() => restarted.close()), false);
                await members.put("a", "2");
            }));

        it("passes only the probes that ignore the alarm while it is frozen", () =>
            Members.with({ version }, async (members, etcd) => {
                await setFrozen(etcd, true);
                const passes = async (path: string) => (await fetch(`${members.url()}${path}`)).ok;
                const paths = ["/livez", "/health?exclude=NOSPACE", "/health"];
                assert.deepEqual(await Promise.all(paths.map(passes)), [true, true, false]);
                await assert.rejects(etcdctl(members, "endpoint", "health"), /NOSPACE/);
            }));

        it("raises its auth revision with each change to users and roles, but not with a login or a restart", () =>
            Members.with({ version }, async (members, etcd) => {
                const permission = { name: "app", perm: { key: KEY } };
                const changes: Record<string, object> = {
                    "user/add": { name: "app", password: "1" },
                    "user/changepw": { name: "app", password: "2" },
                    "role/add": { name: "app" },
                    "role/grant": permission,
                    "user/grant": { user: "app", role: "app" },
                    "user/revoke": { name: "app", role: "app" },
                    "role/revoke": { role: "app", key: KEY },
                    "role/delete": { role: "app" },
                    "user/delete": { name: "app" },
                };
                await setFrozen(etcd, true);
                let last = await etcd.call("Auth/AuthStatus");
                assert.ok(last.enabled);
                for (const [method, body] of Object.entries(changes)) {
                    await members.call(`auth/${method}`, body);
                    const status = await etcd.call("Auth/AuthStatus");
                    assert.ok(Number(status.authRevision) > Number(last.authRevision), method);
                    last = status;
                }
                await members.kill(0);
                await members.launch(0);
                const restarted = await members.connect();
                assert.deepEqual(await restarted.call("Auth/AuthStatus").finally(() => restarted.close()), last);
            }));

        it("shows the requests and watches of clients in its metrics, but no health check", () =>
            Members.with({ version }, async (members, etcd) => {
                const checkHealth = async () => {
                    for (let count = 0; count < 3; count++) {
                        await etcdctl(members, "endpoint", "health");
                        await Promise.all(
                            ["health", "livez", "readyz"].map((path) => fetch(`${members.url()}/${path}`)),
                        );
                    }
                };
                assert.deepEqual(await trafficOf(members, checkHealth), { requests: 0, watches: 0 });

                const { ID } = await members.call("lease/grant", { TTL: 600 });
                const read = () => members.call("kv/range", { key: KEY });
                const requests: Record<string, () => Promise<unknown>> = {
                    put: () => members.put("a", "1"),
                    transaction: () => etcd.call("KV/Txn"),
                    deletion: () => members.call("kv/deleterange", { key: KEY }),
                    renewal: () => members.call("lease/keepalive", { ID }),
                    lock: () => members.call("lock/lock", { name: btoa("lock"), lease: ID }),
                    campaign: () => members.call("election/campaign", { name: btoa("election"), lease: ID }),
                    "question for the leader": () => members.call("election/leader", { name: btoa("election") }),
                    "two reads": () => read().then(read),
                    ...(version >= "3.7" && { "streamed read": () => readAsStream(members.url(), etcd.token) }),
                };
                const unnoticed: string[] = [];
                for (const [name, send] of Object.entries(requests)) {
                    if ((await trafficOf(members, send)).requests === 0) {
                        unnoticed.push(name);
                    }
                }
                assert.deepEqual(unnoticed, []);

                const watches = async () => trafficBetween("", await fetchMetrics(members)).watches;
                const watch = etcd.stream("Watch/Watch");
                watch.send({ create: { key: NUL } });
                await waitFor("the watch", async () => (await watches()) === 1, { limit: 30 });
                watch.abort();
                await waitFor("the end of the watch", async () => (await watches()) === 0, { limit: 30 });
            }));

        it("reports its version, size, quota and members, and words its refusals as expected", () =>
            Members.with({ version, flags: [`--quota-backend-bytes=${QUOTA}`] }, async (members, etcd) => {
                const status = await etcd.call("Maintenance/Status");
                assert.equal(status.version, version);
                assert.ok(Number(status.dbSize) > 0);
                assert.equal(
                    Number(/^etcd_server_quota_backend_bytes (.*)/m.exec(await fetchMetrics(members))?.[1]),
                    QUOTA,
                );
                const [member] = (await etcd.call("Cluster/MemberList")).members;
                assert.deepEqual([member!.name, member!.clientUrls, member!.isLearner], ["m0", [members.url()], false]);
                await assert.rejects(etcdctl(members, "member", "remove", "1"), /member not found/);

                await members.call("auth/disable");
                etcd.token = "";
                assert.equal((await etcd.call("Auth/AuthStatus")).enabled, false);
                const login = { name: "root", password: members.password };
                await assert.rejects(etcd.call("Auth/Authenticate", login), /authentication is not enabled/);
            }));
    });
}
