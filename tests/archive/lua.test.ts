// APISIX reads etcd through the JSON gateway with LuaJIT and lua-cjson, which keep 14 digits of a number.
import assert from "node:assert/strict";
import * as path from "path";

import { collect, must } from "../../tools/support/run";
import { Members } from "../support/archive/members";
import { login } from "../support/shell/client";
import { Shell } from "../support/shell/functions";

/** Lists, writes, and then watches from the listed revision, as APISIX does. It prints the values that the watch reports. */
const CLIENT = `
local cjson = require "cjson"
local function post(method, body)
    local command = "timeout 5 busybox wget -q -O - --header='Authorization: %s' --post-data='%s' %s/v3/%s"
    return io.popen(command:format(os.getenv("TOKEN"), cjson.encode(body), os.getenv("URL"), method)):read("*a")
end
for _ = 1, 60 do post("kv/put", { key = "YQ==", value = "MA==" }) end
local revision = tonumber(cjson.decode(post("kv/range", { key = "YQ==" })).header.revision)
for _, value in ipairs({ "MQ==", "Mg==", "Mw==" }) do post("kv/put", { key = "YQ==", value = value }) end
for line in post("watch", { create_request = { key = "YQ==", start_revision = revision + 1 } }):gmatch("[^\\n]+") do
    for _, event in ipairs(cjson.decode(line).result.events or {}) do print(event.kv.value) end
end`;

/** Restores as a member does, and returns what the client's watch then reports. */
async function watchedAfterRestore(...clusterState: string[]): Promise<string[]> {
    const members = await Members.start();
    try {
        const snapshot = path.join(members.directory, "snapshot.db");
        const revision = await members.put("a", "old");
        const env = { ETCDCTL_USER: "root", ETCDCTL_PASSWORD: members.password };
        await must([`${members.bin}/etcdctl`, `--endpoints=${members.url()}`, "snapshot", "save", snapshot], { env });
        const [bump] = new Shell(["member/start"])
            .has("state/snapshot-status", `0, ${revision}, 1, 1 MB`)
            .clusterState(...clusterState)
            .run("snapshot_file_problem() { :; }\ncluster_state_read\nrestore_revision_bump file").out;
        await members.bootstrap(snapshot, `--bump-revision=${bump}`, "--mark-compacted");
        const access = { URL: members.url(), TOKEN: await login(members.url(), members.password) };
        const { stdout, stderr, status } = await collect(["luajit", "-e", CLIENT], {
            env: { ...process.env, ...access },
        });
        assert.equal(status, 0, stderr);
        return stdout.split("\n").filter(Boolean).map(atob);
    } finally {
        await members.remove();
    }
}

describe("a watch of a client in Lua", () => {
    it("misses nothing after a restore", async () => assert.deepEqual(await watchedAfterRestore(), ["1", "2", "3"]));

    it("misses changes in a cluster that counts microseconds", async () =>
        assert.deepEqual(await watchedAfterRestore("revisions high"), []));
});
