// The record of the client users that etcd has, and the warning about access that is not revoked yet.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const run = (LOGINS: string, clusterState: string[], code: string) =>
    new Shell(["rollout/rollout"])
        .with({ LOGINS })
        .clusterState(...clusterState)
        .run(`cluster_state_read\n${code}`);

describe("the record of the client users", () => {
    it("matches only the same users and permissions in the same recovery generation", () => {
        const isApplied = (logins: string, ...clusterState: string[]) =>
            run(logins, clusterState, "logins_are_applied").status === 0;
        assert.equal(isApplied(""), true);
        assert.equal(isApplied("h1 a", "logins h1 a"), true);
        assert.equal(isApplied("h2 a", "logins h1 a"), false);
        assert.equal(isApplied("", "logins h1 a"), false);
        assert.equal(isApplied("h1 a", "logins h1 a", "recovered 0 x"), false);
        assert.equal(isApplied("h1 a", "logins h1 a", "recovered 0 x", "logins-recovered 0 x"), true);
    });

    it("is written only after etcd has the users", () => {
        const reconcile = (roleList: string) =>
            run(
                "h2 a",
                ["logins h1 a b", "recovered 0 x"],
                `clients_find_voter() { :; }\netcd_ctl() { ${roleList}; }\nclients_reconcile && echo done`,
            ).out;
        assert.deepEqual(reconcile("true"), [
            "cluster_state_set logins h2 a",
            "cluster_state_set logins-recovered 0 x",
            "done",
        ]);
        assert.deepEqual(reconcile("false"), []);
    });

    it("is tried again if either key cannot be written", () => {
        for (const key of ["logins", "logins-recovered"]) {
            const { out } = run(
                "h2 a",
                ["logins h1 a b", "recovered 0 x"],
                `clients_find_voter() { :; }
                etcd_ctl() { :; }
                cluster_state_set() { KUBE_ERROR=refused; [ "$1" != ${key} ]; }
                clients_reconcile || echo "$CTL_ERROR"`,
            );
            assert.deepEqual(out, ["etcd has them, but the cluster state could not be updated: refused"], key);
        }
    });
});

describe("the warning about logins", () => {
    const warning = (logins: string, ...clusterState: string[]) => {
        const { status, out, said } = run(logins, clusterState, "logins_warning");
        assert.deepEqual([status, said], [0, ""]);
        return out.join();
    };

    it("names every removed user, even if its name is part of another", () => {
        assert.match(
            warning("h2 a-12 c", "logins h1 a-1 a-12 b"),
            /^ These removed logins are still valid, .*: a-1 b\.$/,
        );
        assert.match(warning("", "logins h1 a b"), /: a b\.$/);
    });

    it("reports users that a recovery may have brought back", () => {
        assert.match(warning("h1 a", "logins h1 a", "recovered 0 x"), /^ All logins in the recovered data are valid/);
    });

    it("reports permissions that are not changed yet", () => {
        assert.match(warning("h2 a", "logins h1 a"), /^ The client users keep their previous permissions/);
    });

    it("is empty if the users are applied, or if there were none", () => {
        assert.equal(warning("h1 a", "logins h1 a"), "");
        assert.equal(warning("h1 a"), "");
    });

    it("is empty before the cluster state was read", () => {
        const shell = new Shell(["rollout/rollout"]).with({ LOGINS: "h1 a" });
        assert.deepEqual(shell.run("logins_warning"), { status: 0, out: [], said: "" });
    });
});
