// What each etcd version logs about a rejected client, and what the client prints. The doctor and the manual rely on both.
import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import * as path from "path";

import { parseRejections, type Cause } from "../../cli/features/doctor/rejection-log";
import { collect } from "../../tools/support/run";
import { sandboxRoot } from "../../tools/test-runner/sandbox";
import { find } from "../../tools/toolchain/packages";
import { ETCD } from "../../tools/toolchain/pins";
import { newAddress, VERSIONS } from "../support/archive/members";
import { call } from "../support/shell/client";
import { TestCa } from "../support/shell/tls";
import { waitFor } from "../support/shell/wait";

const MANUAL = fs.readFileSync(path.join(__dirname, "../../docs/troubleshooting.md"), "utf8");
const TIMEOUT = "context deadline exceeded";

/** As a member with TLS, etcd also listens without it on a second port. */
const ENDPOINTS = {
    http: (address: string) => `http://${address}:2379`,
    https: (address: string) => `https://${address}:2379`,
    local: (address: string) => `http://${address}:2378`,
};

const withCertificate = (certificate: string) => [
    "--cacert=ca.crt",
    `--cert=${certificate}.crt`,
    `--key=${certificate}.key`,
];

const CLIENTS: [what: string, endpoint: keyof typeof ENDPOINTS, flags: string[], error: string, cause?: Cause][] = [
    ["plain HTTP", "http", [], TIMEOUT, "plain-http"],
    ["a client without the CA", "https", [], "x509: certificate signed by unknown authority", "server-not-trusted"],
    ["a missing certificate", "https", ["--cacert=ca.crt"], TIMEOUT, "certificate-missing"],
    ["a certificate of another CA", "https", withCertificate("foreign"), TIMEOUT, "certificate-unknown-ca"],
    ["an expired certificate", "https", withCertificate("expired"), TIMEOUT, "certificate-expired"],
    [
        "a wrong password",
        "https",
        [...withCertificate("valid"), "--user=root:wrong"],
        "etcdserver: authentication failed, invalid user ID or password",
        "login-failed",
    ],
    ["a certificate of no user", "https", withCertificate("valid"), "etcdserver: permission denied"],
    ["a missing login", "local", [], "etcdserver: user name is empty"],
];

/** Writes the CA, and the certificates `valid`, `expired` and `foreign`. */
async function writeCertificates(directory: string, address: string): Promise<void> {
    const [ca, other] = await Promise.all([TestCa.make(), TestCa.make("another CA")]);
    const names = { commonName: "nobody", dnsNames: [], ipAddresses: [address] };
    const issued = {
        valid: await ca.sign(names),
        expired: await ca.sign({ ...names, hours: -1 }),
        foreign: await other.sign(names),
    };
    fs.writeFileSync(path.join(directory, "ca.crt"), ca.pem);
    for (const [name, files] of Object.entries(issued)) {
        fs.writeFileSync(path.join(directory, `${name}.crt`), files["tls.crt"]);
        fs.writeFileSync(path.join(directory, `${name}.key`), files["tls.key"]);
    }
}

const SERVERS: [version: string, ...flags: string[]][] = [
    ...VERSIONS.map((version): [string] => [version]),
    [ETCD, "--log-format=console", "--log-level=warn"],
];

for (const [version, ...logFlags] of SERVERS) {
    describe(["the log of etcd", version, ...logFlags].join(" "), () => {
        const address = newAddress();
        const tool = (name: string) => find(version === ETCD ? name : `${name}-${version}`)!;
        const local = ENDPOINTS.local(address);
        let directory: string;
        let etcd: ChildProcess;
        let log = "";

        before(async () => {
            directory = fs.mkdtempSync(path.join(sandboxRoot(), "rejected-"));
            await writeCertificates(directory, address);
            const flags = [
                `--listen-client-urls=https://${address}:2379,${local}`,
                `--advertise-client-urls=https://${address}:2379`,
                `--listen-peer-urls=http://${address}:2380`,
                ...["--cert-file=valid.crt", "--key-file=valid.key", "--client-cert-auth", "--trusted-ca-file=ca.crt"],
            ];
            etcd = spawn(tool("etcd"), [...flags, ...logFlags], { cwd: directory });
            etcd.stderr!.on("data", (data: Buffer) => (log += data));
            await waitFor("etcd", async () => (await fetch(`${local}/health`)).ok, { report: () => log });
            await call(local, "auth/user/add", { name: "root", password: "right" });
            await call(local, "auth/user/grant", { user: "root", role: "root" });
            await call(local, "auth/enable", {});
        });

        beforeEach(() => (log = ""));

        after(async () => {
            etcd.kill("SIGKILL");
            await once(etcd, "exit");
            fs.rmSync(directory, { recursive: true });
        });

        /** Returns the rejections so far. A failed login marks their end, because the log arrives later than a client's error. */
        async function fetchRejections() {
            await assert.rejects(call(local, "auth/authenticate", { name: "end", password: "x" }));
            await waitFor("the log", async () => parseRejections(log).some(({ user }) => user === "end"));
            return parseRejections(log).filter(({ user }) => user !== "end");
        }

        for (const [what, endpoint, flags, error, cause] of CLIENTS) {
            it(`shows ${what} as ${cause ?? "nothing"}, and the manual has the client's error`, async () => {
                const options = [
                    `--endpoints=${ENDPOINTS[endpoint](address)}`,
                    "--dial-timeout=2s",
                    "--command-timeout=2s",
                ];
                const { stderr } = await collect([tool("etcdctl"), ...options, ...flags, "get", "a"], {
                    cwd: directory,
                });
                assert.ok(stderr.includes(error) && MANUAL.includes(`\`${error}\``), stderr);
                const rejections = await fetchRejections();
                assert.deepEqual([...new Set(rejections.map((each) => each.cause))], cause ? [cause] : [], log);
                for (const each of rejections) {
                    assert.equal(each.address ?? each.user, cause === "login-failed" ? "root" : "127.0.0.1");
                    assert.ok(Math.abs(each.time - Date.now()) < 60_000, log);
                }
            });
        }

        it("shows nothing for a TCP check that closes or resets its connection", async () => {
            for (const end of ["destroy", "resetAndDestroy"] as const) {
                const socket = net.connect(2379, address);
                await once(socket, "connect");
                socket[end]();
            }
            await waitFor("the entry for the reset", async () => log.includes("connection reset by peer"));
            assert.deepEqual(await fetchRejections(), []);
        });
    });
}
