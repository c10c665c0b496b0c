// The defaults that etcdctl.sh passes to a stub etcdctl. tests/scripts/etcdctl.test.ts runs the real one.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

/** Prints its login, endpoints, certificates, and arguments. */
const ETCDCTL = `#!/bin/sh
env | grep '^ETCDCTL_' | sed 's/^ETCDCTL_//' | sort | tr '\\n' ' '
echo "$@"`;
/** Puts the stub first on PATH. */
const USE_STUB = 'chmod +x "$DATA_ROOT/etcdctl"\nPATH="$DATA_ROOT:$PATH"';

describe("etcdctl.sh", () => {
    const TLS = { TLS_DIR: "/tls" };
    const runs = (args: string, env: Record<string, string> = {}) =>
        new Shell(["etcdctl"])
            .with(env)
            .has("data/etcdctl", ETCDCTL)
            .has("secrets/root-password/password", "secret")
            .run(`${USE_STUB}\nmain ${args}`)
            .out.join("|");
    const LOCAL = "DIAL_TIMEOUT=10s ENDPOINTS=http://127.0.0.1:2379";
    const ROOT = "PASSWORD=secret USER=root";

    it("keeps a user and endpoints from the environment", () => {
        const given = { ETCDCTL_USER: "me:mine", ETCDCTL_ENDPOINTS: "other" };
        assert.equal(runs("get a", given), "DIAL_TIMEOUT=10s ENDPOINTS=other USER=me:mine get a");
    });

    it("logs in as root at the pod's own etcd", () => {
        assert.equal(runs("member list"), `${LOCAL} ${ROOT} member list`);
        const [files, own] = ["CACERT=/tls/ca.crt CERT=/tls/tls.crt", "ENDPOINTS=http://127.0.0.1:2378"];
        assert.equal(runs("get 'a b'", TLS), `${files} DIAL_TIMEOUT=10s ${own} KEY=/tls/tls.key ${ROOT} get a b`);
    });

    it("lets arguments override its defaults", () => {
        for (const flag of ["--endpoints=x", "--endpoints x"]) {
            assert.equal(runs(`${flag} get`), `DIAL_TIMEOUT=10s ${ROOT} ${flag} get`);
        }
        assert.equal(runs("get --user=app"), `${LOCAL} get --user=app`);
        assert.equal(runs("get --password=p"), `${LOCAL} USER=root get --password=p`);
        assert.equal(runs("get --username"), `${LOCAL} ${ROOT} get --username`, "another option");
        assert.equal(runs("put -- --user x"), `${LOCAL} ${ROOT} put -- --user x`, "a key");
        const own = "--cacert=a --cert b --key=c --dial-timeout=1s get";
        assert.equal(runs(own, TLS), `ENDPOINTS=http://127.0.0.1:2378 ${ROOT} ${own}`);
    });

    it("uses the previous password while etcd rejects the new one", () => {
        const logsIn = (error: string, previous = "secrets/root-password/previous") =>
            new Shell(["etcdctl"])
                .has("data/etcdctl", `#!/bin/sh\necho "$ETCDCTL_PASSWORD $*"\necho '${error}' >&2`)
                .has("secrets/root-password/password", "secret")
                .has(previous, "earlier")
                .run(`${USE_STUB}\nmain put key`)
                .out.join();
        assert.equal(logsIn(""), "secret put key");
        assert.equal(logsIn("Error: etcdserver: authentication failed, invalid user"), "earlier put key");
        const none = logsIn("Error: etcdserver: authentication failed, invalid user", "secrets/elsewhere");
        assert.equal(none, "secret put key", "without a previous password, etcdctl reports the error");
        assert.equal(logsIn("Error: context deadline exceeded"), "secret put key");
    });
});
