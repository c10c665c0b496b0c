// The reasons for which a preview announces that the members restart.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import { listLosses, type Access } from "../../../components/etcd-cluster/resources/rollout/access-record";
import { unknownOutput } from "../../../components/etcd-cluster/util/sdk-internals";

type Desired = Parameters<typeof listLosses>[1];

const ADMIN = { name: "app", admin: true, grants: [] };
const APPLIED: Access = { auth: true, users: ["app-1"], clients: [ADMIN] };

const lossesOf = (changes: Partial<Desired>, applied: Partial<Access> = {}): Promise<string[]> =>
    listLosses(
        { ...APPLIED, ...applied },
        { ...APPLIED, rotation: undefined, users: [pulumi.output("app-1")], ...changes },
    );

describe("the preview's reasons for restarts", () => {
    it("are none for a new user, a finished rotation, or with auth off", async () => {
        assert.deepEqual(await lossesOf({ users: [unknownOutput(), pulumi.output("app-1")] }), []);
        assert.deepEqual(await lossesOf({ rotation: "same" }, { rotation: "same" }), []);
        assert.deepEqual(await lossesOf({}, { rotation: "finished" }), []);
        assert.deepEqual(await lossesOf({ auth: false, users: [] }), []);
    });

    it("name each kind of lost access", async () => {
        const changes = { users: [], clients: [{ ...ADMIN, admin: false }], rotation: "new" };
        assert.deepEqual(await lossesOf(changes, { auth: false }), [
            "auth is turned on",
            "the user app-1 is deleted",
            "the client app loses permissions",
            "the root password changes",
        ]);
    });

    it("include values that the preview does not know", async () => {
        assert.deepEqual(await lossesOf({ clients: unknownOutput(), rotation: unknownOutput() }), [
            "a value of clients is not known yet, and may narrow access",
            "the root password changes",
        ]);
    });
});
