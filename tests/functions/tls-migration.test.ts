// What the stages of a TLS migration change in a member: its listeners, the CAs that it trusts, and its peer URL.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Shell, url, voter } from "../support/shell/functions";

const START = ["member/start"];

/** The flags that etcd starts with, of those that match. */
function flagsOf(shell: Shell, pattern: RegExp): string[] {
    const { out } = shell
        .has("state/plan", "new\nset-0=url\ntoken")
        .run('etcd() { printf "%s\\n" "$@"; }\nreconcile_loop() { :; }\nfile_flush() { :; }\nlaunch_etcd');
    return out.filter((flag) => pattern.test(flag));
}

describe("a member that turns TLS on", () => {
    for (const scheme of ["http", "https"]) {
        it(`serves clients over HTTP and HTTPS while it advertises ${scheme}`, () => {
            const shell = new Shell(START).with({ TLS_DIR: "/tls", PLAIN_CLIENTS: "yes", URL_SCHEME: scheme });
            assert.deepEqual(flagsOf(shell, /(peer|client)-urls/), [
                `--listen-peer-urls=${scheme}://0.0.0.0:2380`,
                "--listen-client-urls=https://0.0.0.0:2379,http://0.0.0.0:2379,http://127.0.0.1:2378",
                `--initial-advertise-peer-urls=${scheme}://set-0.svc.default.svc.cluster.local:2380`,
                `--advertise-client-urls=${scheme}://set-0.svc.default.svc.cluster.local:2379`,
            ]);
        });
    }

    /** Runs `code` on ordinal 1 at the stage switch, and returns the peer URLs that it sets. */
    const updates = (code: string, list: string[]) =>
        new Shell(START, 1).with({ TLS_DIR: "/tls", PLAIN_CLIENTS: "yes" }).run(
            `etcd_has_quorum() { :; }
            exec 3>&1
            etcd_read_members() { :; }
            etcd_ctl() { echo "$3 $4 $5" >&3; }
            ${code}`,
            list,
        ).out;
    const three = [voter(0), voter(1), voter(2)];
    const UPDATED = `update a1 --peer-urls=${url(1).replace("http", "https")}`;

    it("changes its peer URL without waiting for the scheme of a lower ordinal, but waits for its address", () => {
        assert.deepEqual(updates("address_update_peer_url", three), [UPDATED]);
        const moved = voter(0).replace("cluster.local", "old.example");
        assert.deepEqual(updates("address_update_peer_url", [moved, voter(1), voter(2)]), []);
    });
});

describe("a member that changes its source of certificates", () => {
    /** A pod with both Secrets, whose CAs do not end with a newline. */
    function pod(mounted = ["tls", "other-tls"]): Shell {
        const shell = new Shell(START);
        const [own, other] = ["tls", "other-tls"].map((name) => path.join(shell.folder, "secrets", name));
        for (const name of mounted) {
            shell.has(`secrets/${name}/ca.crt`);
            fs.writeFileSync(path.join(shell.folder, "secrets", name, "ca.crt"), `CA of ${name}`);
        }
        return shell.with({ TLS_DIR: own!, TLS_OTHER_DIR: other!, TLS_CLIENT_AUTH: "yes" });
    }
    const trusted = (shell: Shell) => shell.run('cat "$ETCDCTL_CACERT"').out;

    it("trusts both CAs in etcdctl, and in etcd for peers and clients", () => {
        const shell = pod();
        assert.deepEqual(trusted(shell), ["CA of tls", "CA of other-tls"]);
        assert.deepEqual(flagsOf(shell, /-ca-file|^--cert-file/), [
            `--cert-file=${shell.folder}/secrets/tls/tls.crt`,
            `--peer-trusted-ca-file=${shell.folder}/state/trusted.crt`,
            `--trusted-ca-file=${shell.folder}/state/trusted.crt`,
        ]);
    });

    it("writes the bundle once, and not at every probe", () => {
        assert.deepEqual(trusted(pod().has("state/trusted.crt", "bundle")), ["bundle"]);
    });

    it("writes no bundle in a container without the second Secret, or outside a migration", () => {
        for (const shell of [pod(["tls"]), pod().with({ TLS_OTHER_DIR: "" })]) {
            assert.deepEqual([trusted(shell), shell.file("state/trusted.crt")], [["CA of tls"], undefined]);
        }
    });
});
