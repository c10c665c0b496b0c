// The life of the kind cluster, with stubs for kind, kubectl and the engines. `npm test -- check` runs the real ones.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { createKindCluster, deleteKindCluster, openKindCluster } from "../../../tools/dev-cluster/kind";
import { KIND, KUBECTL } from "../../../tools/toolchain/pins";

describe("the kind cluster", () => {
    const { env } = process;
    let directory: string;

    const stub = (name: string, script: string) =>
        fs.writeFileSync(path.join(directory, name), `#!/bin/sh\n${script}`, { mode: 0o755 });
    const stubKind = (status: number) =>
        stub(
            "kind",
            `[ $1 != version ] || { echo ${KIND}; exit; }
            for name; do :; done
            echo $KIND_EXPERIMENTAL_PROVIDER $1 $name >>"$0.log"
            [ $1 != create ] || { : >"$4"; exit ${status}; }`,
        );
    const calls = () => fs.readFileSync(path.join(directory, "kind.log"), "utf8");
    const create = () => createKindCluster(directory, "Or else.");

    beforeEach(() => {
        directory = fs.mkdtempSync(path.join(os.tmpdir(), "kind-"));
        process.env = { PATH: directory };
        stub("kubectl", `echo ${KUBECTL}`);
        stubKind(0);
    });

    afterEach(() => {
        process.env = env;
        fs.rmSync(directory, { recursive: true });
    });

    it("tells a missing engine from a stopped one", async () => {
        await assert.rejects(create(), /needs docker or podman. Install it.*\nOr else.$/);
        stub("docker", "echo Is the daemon running? >&2; exit 1");
        await assert.rejects(create(), /Start it.*\n +docker ps: Is the daemon running/);
    });

    it("is created once, and deleted by its own name with the engine that created it", async () => {
        stub("docker", "exit 1");
        stub("podman", "");
        await deleteKindCluster(directory);
        await create();
        stub("docker", "");
        await create();
        await deleteKindCluster(directory);
        assert.match(calls(), /^podman create (etcd-\w{8})\npodman delete \1\n$/);
    });

    it("replaces the remains of a creation that did not finish", async () => {
        stub("docker", "");
        stubKind(137);
        await assert.rejects(create());
        await assert.rejects(openKindCluster(directory, "npm run down"), /npm run up/);
        stubKind(0);
        await create();
        assert.match(calls(), /^docker create (\S+)\ndocker delete \1\ndocker create \S+\n$/);
    });

    it("names the way out if someone else has deleted it", async () => {
        stub("docker", '[ $1 != start ] || { echo "No such container" >&2; exit 1; }');
        await create();
        await assert.rejects(openKindCluster(directory, "npm run down"), /No such container\n.*npm run down/);
    });
});
