// A cluster's cgroups are found and removed in every hierarchy, including one that only the kubelet and the container
// runtime use.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { groupDirectories, groupOf, removeGroups } from "../../../tools/dev-cluster/kubernetes/cgroups";

describe("a cluster's cgroups", () => {
    const home = "/somewhere/dev";
    let mount: string;

    /** Creates a hierarchy with these groups. Empty files stand in for the kernel's. */
    function hierarchy(name: string, ...groups: string[]): void {
        groups.forEach((group) => fs.mkdirSync(path.join(mount, name, group), { recursive: true }));
        fs.writeFileSync(path.join(mount, name, "cgroup.procs"), "");
    }

    beforeEach(() => (mount = fs.mkdtempSync(path.join(os.tmpdir(), "cgroups-"))));
    afterEach(() => fs.rmSync(mount, { recursive: true, force: true }));

    const group = groupOf(home);
    const mine = [`${group}/daemons`, `${group}/node/kubepods/pod1/container`];
    const theirs = ["system.slice", groupOf("/elsewhere/dev")];

    it("are removed from every cgroup v1 hierarchy and from the unified one", () => {
        hierarchy("pids", ...mine, ...theirs);
        hierarchy("unified", ...mine.slice(1), ...theirs);
        fs.mkdirSync(path.join(mount, "no-hierarchy", group), { recursive: true });
        removeGroups(home, mount);
        assert.deepEqual(groupDirectories(home, mount), []);
        for (const each of ["pids", "unified"]) {
            assert.deepEqual(fs.readdirSync(path.join(mount, each)).sort(), ["cgroup.procs", ...theirs].sort());
        }
    });

    it("are removed from the single cgroup v2 hierarchy", () => {
        hierarchy(".", ...mine, ...theirs);
        fs.writeFileSync(path.join(mount, "cgroup.controllers"), "pids memory");
        removeGroups(home, mount);
        assert.deepEqual(fs.readdirSync(mount).sort(), ["cgroup.controllers", "cgroup.procs", ...theirs].sort());
    });
});
