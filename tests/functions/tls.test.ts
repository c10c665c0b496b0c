// What TLS changes in the scripts: URLs, etcd's flags and the certificate checks.
import assert from "node:assert/strict";
import { X509Certificate } from "crypto";
import * as path from "path";

import { HOSTS, Shell } from "../support/shell/functions";
import { SCRIPTS } from "../../tools/support/scripts";
import { TestCa } from "../support/shell/tls";

const START = ["member/start"];
const TLS = { TLS_DIR: "/tls" };
const host = HOSTS.replace("%", "1");

describe("with TLS", () => {
    const shell = (env: Record<string, string>) => new Shell(START, 1).with(env);
    const urls = (env: Record<string, string>) =>
        shell(env).run('echo "$(pod_peer_url 1) $(pod_client_url 1) $(pod_metrics_url 1) $LOCAL_CLIENT_URL"').out[0];

    it("members use https, and the pod has a plaintext port for itself", () => {
        const metrics = `http://${host}:2381`;
        const local = "http://127.0.0.1";
        assert.equal(urls(TLS), `https://${host}:2380 https://${host}:2379 ${metrics} ${local}:2378`);
        assert.equal(urls({}), `http://${host}:2380 http://${host}:2379 ${metrics} ${local}:2379`);
    });

    it("etcdctl presents the pod's certificate to other members", () => {
        const shown = (env: Record<string, string>) =>
            shell(env)
                .has("secrets/root-password/password", "secret")
                .run('timeout() { env | grep "^ETCDCTL_[CK]" | sort; }\netcd_ctl endpoint member list').out;
        const files = ["CACERT=/tls/ca.crt", "CERT=/tls/tls.crt", "KEY=/tls/tls.key"];
        assert.deepEqual(
            shown(TLS),
            files.map((file) => `ETCDCTL_${file}`),
        );
        assert.deepEqual(shown({}), []);
    });

    const flags = (env: Record<string, string>) => {
        const pod = shell(env).has("state/plan", "new\nset-1=url\ntoken");
        pod.run(
            'etcd() { printf "%s\\n" "$@" >"$STATE_DIR/etcd"; }\nreconcile_loop() { :; }\nfile_flush() { :; }\nlaunch_etcd',
        );
        return (pod.file("state/etcd") ?? "").split("\n");
    };
    const matching = (all: string[], what: RegExp) => all.filter((flag) => what.test(flag)).sort();

    it("etcd listens with certificates and verifies its peers", () => {
        const peers = ["--peer-cert-allowed-hostname=svc.default.svc", "--peer-cert-file=/tls/tls.crt"];
        assert.deepEqual(matching(flags(TLS), /cert|key-file|-ca-/), [
            "--cert-file=/tls/tls.crt",
            "--key-file=/tls/tls.key",
            ...peers,
            "--peer-client-cert-auth",
            "--peer-key-file=/tls/tls.key",
            "--peer-trusted-ca-file=/tls/ca.crt",
        ]);
        const listens = /listen-client|listen-peer/;
        assert.deepEqual(matching(flags(TLS), listens), [
            "--listen-client-urls=https://0.0.0.0:2379,http://127.0.0.1:2378",
            "--listen-peer-urls=https://0.0.0.0:2380",
        ]);
        assert.deepEqual(matching(flags({}), /cert|key-file|-ca-|listen-client|listen-peer/), [
            "--listen-client-urls=http://0.0.0.0:2379",
            "--listen-peer-urls=http://0.0.0.0:2380",
        ]);
    });

    it("clients need a certificate only if client auth is enabled", () => {
        const asks = (env: Record<string, string>) => matching(flags(env), /^--client-cert-auth|^--trusted-ca/);
        const both = ["--client-cert-auth", "--trusted-ca-file=/tls/ca.crt"];
        assert.deepEqual(asks({ ...TLS, TLS_CLIENT_AUTH: "yes" }), both);
        assert.deepEqual(asks({ ...TLS, TLS_CLIENT_AUTH: "no" }), []);
        assert.deepEqual(asks(TLS), []);
        assert.deepEqual(asks({ TLS_CLIENT_AUTH: "yes" }), []);
    });

    // Restores the real function, which Shell stubs.
    const clusterId = (env: Record<string, string>, code: string) =>
        shell(env)
            .run(`. "${path.join(SCRIPTS, "member/disk.sh")}"\n${code}\ndisk_query_cluster_id`)
            .out.join();
    const status = (id: string) =>
        `etcd_ctl() { if [ "$1 $2 $3" = "http://127.0.0.1:2378 endpoint status" ]; then printf '"ClusterID" : %s\\n"MemberID" : 7\\n' ${id}; fi; }
        timeout() { exit 9; }`;
    const members = (header: string) =>
        `timeout() { printf '  HTTP/1.1 200 OK\\r\\n  ${header}\\r\\n' >&2; }
        etcd_ctl() { exit 9; }`;

    it("the cluster ID comes from the client port instead of the peer port, in the same format", () => {
        const id = "ef37ad9dc622a7c4";
        assert.equal(clusterId(TLS, status("17237436991929493444")), id);
        assert.equal(clusterId(TLS, status("26")), "1a");
        assert.equal(clusterId(TLS, "etcd_ctl() { return 1; }"), "unknown");
        assert.equal(clusterId({}, members(`X-Etcd-Cluster-Id: ${id}`)), id);
        assert.equal(clusterId({}, members("Server: other")), "unknown");
    });

    it("an expired certificate is detected, also after 2049 and in a bundle with its CA", async () => {
        const ca = await TestCa.make();
        const files = await ca.sign({ commonName: "etcd", dnsNames: ["etcd"], ipAddresses: [] });
        const end = new Date(new X509Certificate(files["tls.crt"]).validTo).toISOString().replaceAll(/[-:T]|\..*/g, "");
        const hasExpired = (now: string, content = files["tls.crt"] + ca.pem) => {
            const pod = new Shell(["member/expiry"]);
            pod.has("tls/tls.crt", content).with({ TLS_DIR: path.join(pod.folder, "tls") });
            return pod.succeeds(`date() { echo ${now}; }\nexpiry_has_passed`);
        };
        assert.deepEqual(
            [end, String(BigInt(end) + 1n)].map((now) => hasExpired(now)),
            [false, true],
        );
        // The same with four-digit years.
        const times = (...all: string[]) =>
            `-----BEGIN CERTIFICATE-----\n${Buffer.from(`\0${all.join("\x18\x0f")}\0`).toString("base64")}\n-----END CERTIFICATE-----`;
        const late = times("20490101000000Z", "20510101000000Z");
        assert.deepEqual(
            ["20501231000000", "20510101000001"].map((now) => hasExpired(now, late)),
            [false, true],
        );
        assert.equal(hasExpired("20510101000001", "nothing"), false);
        assert.equal(new Shell(["member/expiry"]).succeeds("expiry_has_passed"), false);
    });

    it("a rejected certificate is reported as the cause, but never without TLS", () => {
        const etcdctl = `etcdctl() {
            case $1 in *set-1.*) echo 'desc = "tls: x509: certificate has expired or is not yet valid: current time 2026"' ;; *) echo 'no leader' ;; esac
            return 1
        }
        timeout() { shift; "$@"; }`;
        const tlsError = (env: Record<string, string>) => shell(env).run(`${etcdctl}\nexpiry_tls_error 3`).out;
        assert.deepEqual(tlsError(TLS), ["x509: certificate has expired or is not yet valid"]);
        assert.deepEqual(tlsError({}), []);
    });
});
