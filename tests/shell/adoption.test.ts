// A cluster of before that is taken over: members made by hand, a foreign cluster that is joined, and auth that stays off meanwhile.
import assert from "assert";

import { client, Shell, url, voter } from "../support/shell/functions";

const FOREIGN = "http://etcd-0.old:2379";
const theirs = (name: string) => `f1, started, ${name}, http://${name}.old:2380, http://${name}.old:2379, false`;

describe("a member that was made by hand", () => {
    const serves = (answers: string, env: Record<string, string> = { ADOPT: "yes" }) =>
        new Shell(["member/start"])
            .with(env)
            .succeeds(`etcd_http_get() { case $1 in ${answers} *) return 1 ;; esac; }; etcd_serves 1`);

    it("serves when its client port says so, but only while it is adopted", () => {
        const healthy = `${client(1)}/health) echo '{"health":"true"}' ;;`;
        assert.equal(serves(healthy), true);
        assert.equal(serves(healthy, {}), false);
        assert.equal(serves(`${client(1)}/health) echo '{"health":"false"}' ;;`), false);
        assert.equal(serves(""), false);
    });

    it("knows no learners before 3.4, so whoever joins beside it has a vote at once", () => {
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
    const close = (own: string, theirs: string, env: Record<string, string> = { ADOPT: "yes" }) =>
        new Shell(["member/start"])
            .with(env)
            .succeeds(
                `etcd() { echo 'etcd Version: ${own}'; }; etcd_http_get() { echo '{"etcdcluster":"${theirs}"}'; }; adoption_is_compatible http://any`,
            );

    it("is that of this etcd, or the minor before: members of older ones would end for good", () => {
        assert.deepEqual(
            [close("3.4.45", "3.3.0"), close("3.4.45", "3.4.0"), close("3.10.1", "3.9.0")],
            [true, true, true],
        );
        assert.deepEqual(
            [close("3.5.33", "3.3.0"), close("3.6.16", "3.4.0"), close("3.5.33", "3.6.0")],
            [false, false, false],
        );
        assert.equal(close("3.6.16", "3.3.0", {}), true, "nothing is taken over");
    });

    it("is not counted in minors by the first etcd of the next major", () => {
        assert.equal(close("4.0.0", "3.7.0"), true);
    });

    it("is waited for before etcd starts on adopted data, and on no other", () => {
        const waits = (env: Record<string, string>) =>
            new Shell(["member/start"])
                .with(env)
                .marker("version 1")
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

describe("a cluster that is to be joined", () => {
    const joins = (list: string[], answers = true, marker = "version 1") =>
        new Shell(["member/start"], 1)
            .with({ JOIN_EXISTING: FOREIGN })
            .marker(marker)
            .run(
                `etcd_serves() { return 1; }
                volume_is_writable() { :; }; cluster_state_is_initialized() { :; }; pvc_expand() { :; }
                etcd_read_members() { if [ "$1" != ${FOREIGN} ]; then return 1; fi; CLUSTER=c1; CTL_ERROR=nobody; ${answers}; }
                join_add_learner() { echo "joins $VOTER"; }
                join_replace_member() { echo "replaces $1"; }
                if start_without_data; then :; fi; cat "$STATE_DIR/status" 2>/dev/null`,
                list,
            )
            .out.join("\n");

    it("is asked by its own URLs, and nothing is formed beside it", () => {
        assert.equal(joins([theirs("etcd-0")]), `joins ${FOREIGN}`);
        assert.match(joins([], false), /^WAITING to join the cluster that joinExisting names: nobody\. Nothing was/);
        assert.match(
            joins([theirs("etcd-0")], true, "formed c2"),
            /no voter with a quorum answers .* belongs to another cluster, c1/,
        );
    });

    it("is left alone when its members are called like ours: they would be taken for lost ones", () => {
        assert.match(joins([theirs("set-2")]), /^WAITING to join: .* has members called set-2 already/);
        assert.equal(joins([voter(0), theirs("etcd-0")]), `joins ${FOREIGN}`, "ours are where ours are");
        assert.ok(url(0));
    });
});

describe("auth of a cluster that is taken over", () => {
    const proves = (reads: string, env: Record<string, string>) => {
        const shell = new Shell(["member/start"]).has("secrets/root-password/password", "secret").with(env);
        const { status } = shell.run(
            `auth_anonymous_read() { echo ${reads}; }; auth_enable() { log turned on; }; etcd_ctl() { :; }; auth_verify`,
        );
        return { ready: status === 0, proof: shell.file("state/auth-verified") };
    };

    it("stays off until the setting is taken out, and the pod is Ready all the same", () => {
        for (const env of [{ ADOPT: "yes" }, { JOIN_EXISTING: FOREIGN }] as Record<string, string>[]) {
            assert.deepEqual(proves("allowed", env), { ready: true, proof: "open" });
            assert.match(proves("refused", env).proof!, /^[0-9a-f]{64}/, "where it is on it is proven");
        }
        assert.deepEqual(proves("allowed", {}), { ready: false, proof: undefined });
    });

    it("is looked at again and again, for somebody may turn it on", () => {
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

    it("is turned on beside users of applications that the program has made already", () => {
        const foreign = (...users: string[]) =>
            new Shell(["member/start"])
                .run(
                    `etcd_ctl() { case $4 in orders*) echo "User: $4"; echo 'Roles: root client:orders' ;; *) echo 'Roles: client:orders' ;; esac; }
                    printf '%s\\n' ${users.map((user) => `'${user}'`).join(" ")} | auth_unknown_user`,
                )
                .out.join();
        assert.equal(foreign("root", "orders"), "");
        assert.equal(foreign("orders", "somebody", "root"), "somebody", "its role is that of another one");
        assert.equal(foreign("orders", "root "), "root ");
    });
});
