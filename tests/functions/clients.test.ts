// Reconciling client users: the order of the steps, resuming after a kill, and errors from etcd.
import assert from "node:assert/strict";

import { client, Shell } from "../support/shell/functions";

const b64 = (text: string) => Buffer.from(text).toString("base64");

/** `roles`, `users`, `permissions`: the state in etcd. Commands that start with `fails` fail with the error `why`. */
function reconcile(
    list: string[],
    { roles = "", users = "", permissions = "{}", fails = "nothing", why = "busy", revision = "", record = "" } = {},
) {
    const shell = new Shell(["rollout/rollout"]);
    if (list.length > 0) {
        shell.has("secrets/clients/list", list.join("\n"));
    }
    const { out } = shell.run(
        `clients_find_voter() { [ "${fails}" != ask ]; }
        logins_record() { :; }; revocation_begin() { :; }; revocation_record() { :; }
        cluster_state_get() { if [ "$1" = users-applied ]; then echo '${record}'; fi; }
        cluster_state_set() { echo "record $2"; }
        etcd_ctl() {
            shift
            case "$*" in
                "${fails}"*) CTL_ERROR='${why}'; return 1 ;;
                'auth status') [ -n '${revision}' ] && echo 'AuthRevision: ${revision}' ;;
                'role list') printf '%s\\n' ${roles || "root"} ;;
                'role get'*) echo '${permissions}' ;;
                'user get'*) case ' ${users} ' in *" $3 "*) echo "User: $3"; echo "Roles: client:$3 root" ;; *) CTL_ERROR='user name not found'; return 1 ;; esac ;;
                'user add'*--interactive*) echo "$* $(cat)" >&3 ;;
                *) echo "$*" >&3 ;;
            esac
        }
        exec 3>&1
        if clients_reconcile; then echo done; else echo "again: $CTL_ERROR"; fi`,
    );
    return out;
}

describe("client users", () => {
    it("are created after the role that marks them as managed, with the password on stdin", () => {
        assert.deepEqual(
            reconcile(["user a word", `grant a read ${b64("/a/")} ${b64("/a0")}`, `grant a write ${b64("--k")} -`]),
            [
                "role add client:a",
                "role grant-permission -- client:a read /a/ /a0",
                "role grant-permission -- client:a write --k",
                "user add a --interactive=false word",
                "user grant-role a client:a",
                "done",
            ],
        );
        assert.deepEqual(reconcile(["user a -", "admin a", "grant a readwrite AA== AA=="]), [
            "role add client:a",
            "role grant-permission --prefix -- client:a readwrite ",
            "user add a --no-password",
            "user grant-role a client:a",
            "user grant-role a root",
            "done",
        ]);
    });

    it("are changed only where they differ from the declaration", () => {
        const permissions = JSON.stringify({
            header: { revision: 1 },
            perm: [
                { permType: 2, key: "AA==", range_end: "AA==" },
                { permType: 1, key: b64("/b") },
                { key: b64("/a/"), range_end: b64("/a0") },
            ],
        });
        const existing = { roles: "root client:a", users: "a", permissions };
        const same = ["user a word", "admin a", "grant a readwrite AA== AA==", `grant a write ${b64("/b")} -`];
        assert.deepEqual(reconcile([...same, `grant a read ${b64("/a/")} ${b64("/a0")}`], existing), ["done"]);
        assert.deepEqual(reconcile(["user a word", `grant a readwrite ${b64("/b")} -`], existing), [
            "role grant-permission -- client:a readwrite /b",
            "role revoke-permission --prefix -- client:a ",
            "role revoke-permission -- client:a /a/ /a0",
            "user revoke-role a root",
            "done",
        ]);
    });

    it("have a permission revoked first if another range starts at the same key, because etcd would keep both", () => {
        const [a, end] = [b64("/a"), b64("/b")];
        const perm = [
            { permType: 2, key: a },
            { permType: 2, key: a, range_end: end },
        ];
        const list = ["user a word", "admin a", `grant a readwrite ${a} -`, `grant a read ${a} ${end}`];
        const changed = ["role revoke-permission -- client:a /a /b", "role grant-permission -- client:a read /a /b"];
        const existing = { roles: "client:a", users: "a", permissions: JSON.stringify({ perm }) };
        assert.deepEqual(reconcile(list, existing), [...changed, "done"]);
        const kept = { ...existing, permissions: JSON.stringify({ perm: [...perm, { key: a, range_end: end }] }) };
        assert.deepEqual(
            reconcile(list, kept),
            [...changed, "done"],
            "a duplicate left by an older version of this program",
        );
        assert.deepEqual(
            reconcile(list, { ...existing, fails: "role revoke" }),
            ["again: busy"],
            "nothing is granted after a failed revoke",
        );
    });

    it("are deleted when undeclared, even after a kill between user and role, while unmanaged users stay", () => {
        const roles = "root client:a other";
        assert.deepEqual(reconcile([], { roles }), ["user delete a", "role delete client:a", "done"]);
        const gone = { roles, fails: "user delete", why: "etcdserver: user name not found" };
        assert.deepEqual(reconcile([], gone), ["role delete client:a", "done"]);
        assert.deepEqual(reconcile([], { roles, fails: "user delete" }), ["again: busy"]);
        assert.deepEqual(reconcile([], { roles, fails: "role delete" }), ["user delete a", "again: busy"]);
        assert.deepEqual(reconcile(["user ab word"], { roles: "root client:a", users: "ab" })[0], "user delete a");
    });

    it("get their role if a user of that name exists already", () => {
        const existing = { users: "a", fails: "user add", why: "user name already exists" };
        assert.deepEqual(reconcile(["user a word"], existing), [
            "role add client:a",
            "user revoke-role a root",
            "done",
        ]);
    });

    it("are left alone while neither their declaration nor etcd's auth revision has changed", () => {
        const list = ["user a word", "admin a", "user b word", "admin b", `grant b read ${b64("/b")} -`];
        const existing = { roles: "client:a client:b", users: "a b", revision: "7" };
        const grant = (name: string) => `role grant-permission -- client:${name} read /${name}`;
        const [granted, recorded] = reconcile(list, existing);
        assert.equal(granted, grant("b"));
        assert.match(recorded!, /^record( [0-9a-f]{12}){3}$/);
        // The stub never keeps the grant, so it is sent whenever b is compared.
        const after = (lines: string[], revision: string) =>
            reconcile(lines, { ...existing, revision, record: recorded!.replace("record ", "") }).filter((line) =>
                line.startsWith("role"),
            );
        assert.deepEqual(after(list, "7"), []);
        assert.deepEqual(after([...list, `grant a read ${b64("/a")} -`], "7"), [grant("a")]);
        assert.deepEqual(after(list, "8"), [grant("b")]);
        assert.deepEqual(after(list, ""), [grant("b")]);
    });

    it("need no list file, and log no error about it, when no client is declared", () => {
        const stubs =
            "clients_find_voter() { :; }; etcd_ctl() { :; }; logins_record() { :; }; revocation_record() { :; }";
        const { status, said } = new Shell(["rollout/rollout"]).run(`${stubs}; clients_reconcile`);
        assert.deepEqual([status, said], [0, ""]);
    });

    it("are retried whichever step fails", () => {
        const list = ["user a word", `grant a read ${b64("/a")} -`];
        for (const fails of ["ask", "role list", "role add", "role grant", "user add", "user grant"]) {
            assert.match(reconcile(list, { fails }).at(-1)!, /^again: /, fails);
        }
        const more = { roles: "client:a", users: "a", permissions: `{"perm":[{"key":"${b64("/b")}"}]}` };
        for (const fails of ["role get", "role revoke", "user get", "user revoke"]) {
            assert.equal(reconcile(list, { ...more, fails }).at(-1), "again: busy", fails);
        }
    });
});

describe("the member that applies the client users", () => {
    const find = (serving: string) =>
        new Shell(["rollout/rollout"])
            .has("state/pods", ["0 u new False yes", "1 u old True yes", "2 u new True yes"].join("\n"))
            .run(
                `etcd_serves() { case $1 in ${serving}) ;; *) return 1 ;; esac; }
                if clients_find_voter; then echo "$VOTER"; else echo "$CTL_ERROR"; fi`,
            )
            .out.join();

    it("is the first Ready pod that serves", () => {
        assert.deepEqual(["*", "2", "0"].map(find), [client(1), client(2), "no member serves"]);
    });
});
