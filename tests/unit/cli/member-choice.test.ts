// Which member a command works with while pods are restarting.
import assert from "node:assert/strict";

import type { Cluster } from "../../../cli/cluster/cluster";
import { readOwnAccess } from "../../../cli/cluster/connection";
import type { Member } from "../../../cli/cluster/view";
import { bestMember } from "../../../cli/features/etcdctl/command";
import { chooseSnapshotSource } from "../../../cli/features/snapshot/save";
import { deleting, LEADERLESS, member, view } from "../../support/unit/cli-view";

const cluster = { call: async () => ({ status: 0, stdout: "2378\nsecret", stderr: "" }) } as unknown as Cluster;
const stopping = (ordinal: number) => deleting(member(ordinal), "pod");

const CHOICES = {
    "etcdctl and connect": async (members: Member[]) => bestMember(view(members)).name,
    "snapshot save": async (members: Member[]) => chooseSnapshotSource(view(members))?.name,
    "a connection as root": async (members: Member[]) => (await readOwnAccess(view(members, { cluster }))).pod,
};

for (const [user, choose] of Object.entries(CHOICES)) {
    describe(`the member for ${user}`, () => {
        it("is one whose pod stays", async () => {
            assert.equal(await choose([stopping(0), member(1), stopping(2)]), "db-1");
        });

        it("is one that is stopping if no other has a quorum", async () => {
            assert.equal(await choose([member(0, LEADERLESS), stopping(1)]), "db-1");
        });
    });
}
