// Users of applications: the steps in their order, what a step that was killed before leaves, and what etcd refuses.
import assert from "assert";

import { Shell } from "../support/shell/functions";

const b64 = (text: string) => Buffer.from(text).toString("base64");

/** `roles`, `users`: what etcd has. `fails`: the beginning of a command that it refuses, with that reason. */
function tends(list: string[], { roles = "", users = "", rights = "{}", fails = "nothing", why = "busy" } = {}) {
    const shell = new Shell(["rollout/rollout"]);
    if (list.length > 0) {
        shell.has("secrets/clients/list", list.join("\n"));
    }
    const { out } = shell.run(
        `etcd_ask_others() { [ "${fails}" != ask ]; }
        etcd_ctl() {
            shift
            case "$*" in
                "${fails}"*) CTL_ERROR='${why}'; return 1 ;;
                'role list') printf '%s\\n' ${roles || "root"} ;;
                'role get'*) echo '${rights}' ;;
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

describe("users of applications", () => {
    it("are made: the role first, which says whose they are, the password by standard input", () => {
        assert.deepEqual(
            tends(["user a word", `grant a read ${b64("/a/")} ${b64("/a0")}`, `grant a write ${b64("--k")} -`]),
            [
                "role add client:a",
                "role grant-permission -- client:a read /a/ /a0",
                "role grant-permission -- client:a write --k",
                "user add a --interactive=false word",
                "user grant-role a client:a",
                "done",
            ],
        );
        assert.deepEqual(tends(["user a -", "admin a", "grant a readwrite AA== AA=="]), [
            "role add client:a",
            "role grant-permission --prefix -- client:a readwrite ",
            "user add a --no-password",
            "user grant-role a client:a",
            "user grant-role a root",
            "done",
        ]);
    });

    it("are left as they are where nothing differs, and changed where something does", () => {
        const rights = JSON.stringify({
            header: { revision: 1 },
            perm: [
                { permType: 2, key: "AA==", range_end: "AA==" },
                { permType: 1, key: b64("/b") },
                { key: b64("/a/"), range_end: b64("/a0") },
            ],
        });
        const has = { roles: "root client:a", users: "a", rights };
        const same = ["user a word", "admin a", "grant a readwrite AA== AA==", `grant a write ${b64("/b")} -`];
        assert.deepEqual(tends([...same, `grant a read ${b64("/a/")} ${b64("/a0")}`], has), ["done"]);
        assert.deepEqual(tends(["user a word", `grant a readwrite ${b64("/b")} -`], has), [
            "role grant-permission -- client:a readwrite /b",
            "role revoke-permission --prefix -- client:a ",
            "role revoke-permission -- client:a /a/ /a0",
            "user revoke-role a root",
            "done",
        ]);
    });

    it("lose a right for good where another begins with the same key: etcd would keep it beside the new one", () => {
        const [a, end] = [b64("/a"), b64("/b")];
        const perm = [
            { permType: 2, key: a },
            { permType: 2, key: a, range_end: end },
        ];
        const list = ["user a word", "admin a", `grant a readwrite ${a} -`, `grant a read ${a} ${end}`];
        const changed = ["role revoke-permission -- client:a /a /b", "role grant-permission -- client:a read /a /b"];
        const has = { roles: "client:a", users: "a", rights: JSON.stringify({ perm }) };
        assert.deepEqual(tends(list, has), [...changed, "done"]);
        const kept = { ...has, rights: JSON.stringify({ perm: [...perm, { key: a, range_end: end }] }) };
        assert.deepEqual(tends(list, kept), [...changed, "done"], "of the time before this program knew");
        assert.deepEqual(tends(list, { ...has, fails: "role revoke" }), ["again: busy"], "none is put beside it");
    });

    it("go when they are not declared, also after a kill between user and role; nobody else does", () => {
        const roles = "root client:a other";
        assert.deepEqual(tends([], { roles }), ["user delete a", "role delete client:a", "done"]);
        const gone = { roles, fails: "user delete", why: "etcdserver: user name not found" };
        assert.deepEqual(tends([], gone), ["role delete client:a", "done"]);
        assert.deepEqual(tends([], { roles, fails: "user delete" }), ["again: busy"]);
        assert.deepEqual(tends([], { roles, fails: "role delete" }), ["user delete a", "again: busy"]);
        assert.deepEqual(tends(["user ab word"], { roles: "root client:a", users: "ab" })[0], "user delete a");
    });

    it("are tried again whichever step fails", () => {
        const list = ["user a word", `grant a read ${b64("/a")} -`];
        for (const fails of [
            "ask",
            "role list",
            "role add",
            "role get",
            "role grant",
            "user get",
            "user add",
            "user grant",
        ]) {
            assert.match(tends(list, { fails }).at(-1)!, /^again: /, fails);
        }
        const more = { roles: "client:a", users: "a", rights: `{"perm":[{"key":"${b64("/b")}"}]}` };
        for (const fails of ["role revoke", "user revoke"]) {
            assert.equal(tends(list, { ...more, fails }).at(-1), "again: busy", fails);
        }
    });
});
