// The model of users and key ranges, held against what each etcd version allows.
import assert from "node:assert/strict";
import * as path from "path";

import { withSnapshot } from "../../etcd-client/snapshot-file";
import { coversKey, fetchUsers, findWriters, readUsers } from "../../etcd-client/users";
import { must } from "../../tools/support/run";
import { Members, VERSIONS } from "../support/archive/members";
import { call } from "../support/shell/client";

const PERMISSIONS: Record<string, [type: string, key: string, end: string]> = {
    "orders-a1b2c3d4": ["READWRITE", "/orders/", "/orders0"],
    reader: ["READ", "\0", "\0"],
    single: ["WRITE", "/orders/17", ""],
    tail: ["READWRITE", "/p", "\0"],
};
const KEYS = ["/orders", "/orders/", "/orders/17", "/orders/170", "/orders0", "/p", "\xff\xff"];

async function addUsers(members: Members): Promise<void> {
    for (const [name, [permType, key, end]] of Object.entries(PERMISSIONS)) {
        const role = name.includes("-") ? `client:${name}` : name;
        await members.call("auth/role/add", { name: role });
        await members.call("auth/role/grant", { name: role, perm: { permType, key: btoa(key), range_end: btoa(end) } });
        await members.call("auth/user/add", { name, password: members.password });
        await members.call("auth/user/grant", { user: name, role });
    }
}

describe("users and their key ranges", () => {
    for (const version of VERSIONS) {
        it(`match what etcd ${version} allows, also in a snapshot file`, () =>
            Members.with({ version }, async (members, etcd) => {
                await addUsers(members);
                const live = await fetchUsers(etcd);
                for (const { name, permissions } of live.users) {
                    const { token } = await call(members.url(), "auth/authenticate", {
                        name,
                        password: members.password,
                    });
                    const isAllowed = (method: string, key: string) =>
                        call(members.url(), method, { key: btoa(key) }, String(token)).then(
                            () => true,
                            (error: Error) => (/permission denied/.test(error.message) ? false : Promise.reject(error)),
                        );
                    for (const key of KEYS) {
                        const rights = permissions
                            .filter((each) => coversKey(each, Buffer.from(key, "latin1")))
                            .map((each) => each.rights)
                            .join();
                        assert.equal(rights.includes("read"), await isAllowed("kv/range", key), `${name} reads ${key}`);
                        assert.equal(rights.includes("write"), await isAllowed("kv/put", key), `${name} writes ${key}`);
                    }
                }
                const writers = (prefix: string) =>
                    findWriters(live, Buffer.from(prefix)).map(({ name, client }) => client ?? name);
                assert.deepEqual(writers("/orders/"), ["orders", "root", "single"]);
                assert.deepEqual(writers("/orders/2"), ["orders", "root"]);
                assert.deepEqual(writers(""), ["orders", "root", "single", "tail"]);

                const file = path.join(members.directory, "snapshot.db");
                const flags = [`--endpoints=${members.url()}`, `--user=root:${members.password}`];
                await must([`${members.bin}/etcdctl`, ...flags, "snapshot", "save", file]);
                assert.deepEqual(await withSnapshot(file, readUsers), live);
            }));
    }
});
