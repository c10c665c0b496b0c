// Taking over an existing cluster: adopted members, joining a foreign cluster, and leaving auth off meanwhile.
import assert from "node:assert/strict";

import { client, Shell, url, voter } from "../support/shell/functions";

const FOREIGN = "http://etcd-0.old:2379";
const theirs = (name: string) => `f1, started, ${name}, http://${name}.old:2380, http://${name}.old:2379, false`;

describe("a member that this program did not create", () => {
    const serves = (answers: string, env: Record<string, string> = { ADOPT: "yes" }) =>
        new Shell(["member/start"])
            .with(env)
            .succeeds(`etcd_http_get() { case $1 in ${answers} *) return 1 ;; esac; }; etcd_serves 1`);

    it("serves if its client port reports health, but only during an adoption", () => {
        const healthy = `${client(1)}/health) echo '{"health":"true"}' ;;`;
        assert.equal(serves(healthy), true);
        assert.equal(serves(healthy, {}), false);
        assert.equal(serves(`${client(1)}/health) echo '{"health":"false"}' ;;`), false);
        assert.equal(serves(""), false);
    });

    it("does not support learners before 3.4, so a new member joins as a voter", () => {
        const flag = (cluster: string, env: Record<string, string> = { ADOPT: "yes" }) =>
            new Shell(["member/start"])
                .with(env)
                .run(
                    `etcd_http_get() { echo '{"etcdserver":"3.4.42","etcdcluster":"${cluster}"}'; }; adoption_learner_flag`,
                )
                .out.join();
        assert.equal(flag("3.3.0"), "");
        assert.equal(flag("3.4.0"), "--learner");
        assert.equal(flag("3.30.0"), "--learner");
        assert.equal(flag("3.3.0", {}), "--learner");
    });
});

describe("the version of a cluster that is taken over", () => {
    const compatible = (own: string, theirs: string, env: Record<string, string> = { ADOPT: "yes" }) =>
        new Shell(["member/start"])
            .with(env)
            .succeeds(
                `etcd() { echo 'etcd Version: ${own}'; }; etcd_http_get() { echo '{"etcdcluster":"${theirs}"}'; }; adoption_is_compatible http://any`,
            );

    it("must be this etcd's minor version or the previous one, because older members would crash", () => {
        assert.deepEqual(
            [compatible("3.4.45", "3.3.0"), compatible("3.4.45", "3.4.0"), compatible("3.10.1", "3.9.0")],
            [true, true, true],
        );
        assert.deepEqual(
            [compatible("3.5.33", "3.3.0"), compatible("3.6.16", "3.4.0"), compatible("3.5.33", "3.6.0")],
            [false, false, false],
        );
        assert.equal(compatible("3.6.16", "3.3.0", {}), true, "nothing is taken over");
    });

    it("is not compared across major versions", () => {
        assert.equal(compatible("4.0.0", "3.7.0"), true);
    });

    it("delays the start of etcd on adopted data only", () => {
        const waits = (env: Record<string, string>) =>
            new Shell(["member/start"])
                .with(env)
                .clusterState("version 1")
                .run(
                    `minor=3
                    etcd() { echo 'etcd Version: 3.6.16'; }
                    etcd_http_get() { case $1 in ${client(2)}/version) printf '{"etcdcluster":"3.%s.0"}' "$minor" ;; *) return 1 ;; esac; }
                    sleep() { echo "$(cat "$STATE_DIR/phase") at 3.$minor"; minor=$((minor + 1)); [ "$minor" -lt 7 ] || exit; }
                    cluster_state_read; adoption_await_compatible_version; echo starts`,
                ).out;
        assert.deepEqual(waits({ ADOPT: "yes" }), ["waiting at 3.3", "waiting at 3.4", "starts"]);
        assert.deepEqual(waits({ JOIN_EXISTING: FOREIGN }), ["starts"]);
    });
});

describe("a foreign cluster", () => {
    const joins = (list: string[], answers = true, state = "version 1", version = "3.6.4") =>
        new Shell(["member/start"], 1)
            .with({ JOIN_EXISTING: FOREIGN })
            .clusterState(state)
            .run(
                `etcd_serves() { return 1; }
                etcd_http_get() { echo '{"etcdserver":"${version}"}'; }
                volume_is_writable() { :; }; cluster_state_is_initialized() { :; }; pvc_expand() { :; }
                etcd_read_members() { if [ "$1" != ${FOREIGN} ]; then return 1; fi; CLUSTER=c1; CTL_ERROR=nobody; ${answers}; }
                join_add_learner() { echo "joins $VOTER"; }
                join_replace_member() { echo "replaces $1"; }
                if start_without_data; then :; fi; cat "$STATE_DIR/status" 2>/dev/null`,
                list,
            )
            .out.join("\n");

    it("is contacted at its own URLs, and no cluster is bootstrapped beside it", () => {
        assert.equal(joins([theirs("etcd-0")]), `joins ${FOREIGN}`);
        assert.match(joins([], false), /^WAITING to join the cluster that joinExisting names: nobody\. Nothing was/);
        assert.match(
            joins([theirs("etcd-0")], true, "formed c2"),
            /no voter with a quorum answers .* belongs to another cluster, c1/,
        );
    });

    it("is not joined if its etcd forgets promotions, or does not show its version", () => {
        const withVersion = (version: string) => joins([theirs("etcd-0")], true, "version 1", version);
        for (const version of ["3.5.9", "3.5.14", "3.5.19"]) {
            assert.match(withVersion(version), /^WAITING .* forgets that a learner was promoted.*copy a snapshot/);
        }
        assert.equal(withVersion("3.5.20"), `joins ${FOREIGN}`);
        assert.equal(withVersion(""), "");
    });

    it("may have a member that is down, if that is not the contacted one", () => {
        const shell = new Shell(["member/start"]).with({ JOIN_EXISTING: "down voter" });
        const versions = `etcd_http_get() { [ "$1" = voter/version ] && echo '{"etcdserver":"3.6.4"}'; }`;
        assert.ok(shell.succeeds(`${versions}; adoption_keeps_promotions`));
    });

    it("is polled slowly from the start", () => {
        const { out } = new Shell(["member/start"])
            .with({ JOIN_EXISTING: FOREIGN })
            .run('start_without_data() { false; }; sleep() { echo "$1"; exit; }; decide');
        assert.deepEqual(out, ["2"]);
    });

    it("has the number of its remaining members recorded", () => {
        const records = (list: string[], joined = FOREIGN, answers = true) =>
            new Shell(["member/start"])
                .with({ JOIN_EXISTING: joined })
                .run(
                    `etcd_read_members() { ${answers}; }; cluster_state_set_if_changed() { echo "$*"; }; adoption_publish_old_members`,
                    list,
                )
                .out.join();
        assert.equal(records([voter(0), voter(1), theirs("etcd-0")]), "old-members 1");
        assert.equal(records([voter(0)]), "old-members 0");
        assert.equal(records([voter(0)], FOREIGN, false), "");
        assert.equal(records([voter(0)], ""), "");
    });

    it("gets no new member that the cluster state does not show", () => {
        const plan = (code: string, joined = FOREIGN) =>
            new Shell(["member/start"])
                .with({ JOIN_EXISTING: joined })
                .clusterState("version 1")
                .run(`plan_write() { echo starts; }\n${code}\njoin_plan a0 || echo waits`, [voter(0), theirs("etcd-0")])
                .out;
        assert.deepEqual(plan(""), ["cluster_state_set old-members 1", "starts"]);
        assert.deepEqual(plan("cluster_state_set() { false; }"), ["waits"]);
        assert.deepEqual(plan("", ""), ["starts"]);
    });

    it("is recorded before its first new member is Ready, although that is not the leader", () => {
        const mayBeReady = (state: string, rounds: number) =>
            new Shell(["member/start"])
                .with({ JOIN_EXISTING: FOREIGN })
                .clusterState(state)
                .succeeds(`join_plan a0; IS_LEADER=0 ROUNDS=${rounds}; publish_bootstrapped`, [voter(0)]);
        assert.deepEqual(
            [mayBeReady("version 1", 5), mayBeReady("version 1", 11), mayBeReady("formed id", 1)],
            [false, true, true],
        );
    });

    it("is not joined if its members have our pods' names, because they would be treated as lost", () => {
        assert.match(joins([theirs("set-2")]), /^WAITING to join: .* already has members named set-2 /);
        assert.equal(joins([voter(0), theirs("etcd-0")]), `joins ${FOREIGN}`, "our own member is no conflict");
        assert.ok(url(0));
    });
});

describe("auth of a cluster that is taken over", () => {
    const verify = (reads: string, env: Record<string, string>) => {
        const shell = new Shell(["member/start"]).has("secrets/root-password/password", "secret").with(env);
        const { status } = shell.run(
            `auth_anonymous_read() { echo ${reads}; }; auth_enable() { log turned on; }; etcd_ctl() { :; }; auth_verify`,
        );
        return { ready: status === 0, verified: shell.file("state/auth-verified") };
    };

    it("stays off until the setting is removed, and the pod still becomes Ready", () => {
        for (const env of [{ ADOPT: "yes" }, { JOIN_EXISTING: FOREIGN }] as Record<string, string>[]) {
            assert.deepEqual(verify("allowed", env), { ready: true, verified: "open" });
            assert.match(verify("refused", env).verified!, /^[0-9a-f]{64}/, "auth that is on is verified");
        }
        assert.deepEqual(verify("allowed", {}), { ready: false, verified: undefined });
    });

    it("is checked periodically, because a user may enable it", () => {
        const again = (code: string) =>
            new Shell(["member/start"])
                .has("secrets/root-password/password", "secret")
                .has("state/auth-verified", "open")
                .with({ ADOPT: "yes" })
                .run(
                    `clock_every() { ${code}; }; auth_anonymous_read() { echo refused; }; etcd_ctl() { :; }; auth_verify; cat "$STATE_DIR/auth-verified"`,
                )
                .out.join();
        assert.equal(again("return 1"), "open");
        assert.match(again("return 0"), /^[0-9a-f]{64}/);
    });

    it("can be enabled when the only other users are clients that the program created", () => {
        const foreign = (...users: string[]) =>
            new Shell(["member/start"])
                .run(
                    `etcd_ctl() { case $4 in orders*) echo "User: $4"; echo 'Roles: root client:orders' ;; *) echo 'Roles: client:orders' ;; esac; }
                    printf '%s\\n' ${users.map((user) => `'${user}'`).join(" ")} | auth_unknown_user`,
                )
                .out.join();
        assert.equal(foreign("root", "orders"), "");
        assert.equal(foreign("orders", "somebody", "root"), "somebody", "it has another client's role");
        assert.equal(foreign("orders", "root "), "root ");
    });
});

describe("the snapshot of migrate from", () => {
    const awaits = (name: string, shell = new Shell(["member/start"])) =>
        shell.succeeds(`REQUEST='0 a ${name}'; preflight_awaits_migration`);

    it("is awaited until it is there, unlike any other file", () => {
        assert.equal(awaits("migrate-from.db"), true);
        assert.equal(awaits("migrate-from.db", new Shell(["member/start"]).has("data/migrate-from.db", "x")), false);
        assert.equal(awaits("snapshot.db"), false);
    });
});
