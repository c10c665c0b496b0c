// Downloads behind a proxy. The proxy and the site listen on loopback, and no name is looked up outside this process.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import { createHash } from "crypto";
import dns from "dns";
import { once } from "events";
import * as http from "http";
import * as https from "https";
import * as net from "net";
import * as path from "path";
import { mock } from "node:test";
import { pipeline } from "stream";
import tls from "tls";

import { CHECKOUT } from "../../../../tools/support/paths";
import { download, isKnownUnreachable } from "../../../../tools/toolchain/download";
import { TestCa, type CertificateFiles } from "../../../support/shell/tls";
import { useMachine } from "../../../support/unit/machine";

const PROGRAM = "#!/bin/sh\n";
const CREDENTIALS = "me:p%40ssword";

async function listen(server: net.Server): Promise<number> {
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as net.AddressInfo).port;
}

describe("a download behind a proxy", () => {
    const machine = useMachine();
    let certificate: CertificateFiles;
    let servers: http.Server[];
    let sitePort: number;
    let proxyAddress: string;
    let tunnels: string[];
    let isTrusted: boolean;

    /** Like GitHub, the site redirects to another host for the file. */
    function serve({ url }: http.IncomingMessage, response: http.ServerResponse): void {
        if (url === "/kind") {
            response.writeHead(302, { location: `https://files.test:${sitePort}/file` }).end();
        } else {
            response.end(PROGRAM);
        }
    }

    function tunnel({ url, headers }: http.IncomingMessage, client: net.Socket): void {
        if (headers["proxy-authorization"] !== `Basic ${btoa(decodeURIComponent(CREDENTIALS))}`) {
            client.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
            return;
        }
        tunnels.push(url!.split(":")[0]!);
        client.write("HTTP/1.1 200 OK\r\n\r\n");
        pipeline(client, net.connect(sitePort, "127.0.0.1"), client, () => undefined);
    }

    /** Only files.test can be reached without the proxy. */
    function lookup(host: string, _: object, done: (error: Error | null, found?: dns.LookupAddress[]) => void): void {
        if (["files.test", "127.0.0.1"].includes(host)) {
            setImmediate(done, null, [{ address: "127.0.0.1", family: 4 }]);
        } else {
            setImmediate(done, new Error(`getaddrinfo ENOTFOUND ${host}`));
        }
    }

    function downloadKind(): Promise<boolean> {
        const sha256 = createHash("sha256").update(PROGRAM).digest("hex");
        const archive = { url: `https://site.test:${sitePort}/kind`, sha256 };
        return download([archive], ["kind"], path.join(machine.home, "kind"));
    }

    before(async () => {
        const names = { commonName: "site", dnsNames: ["site.test", "files.test"], ipAddresses: [] };
        certificate = await (await TestCa.make()).sign(names);
    });

    beforeEach(async () => {
        const site = https.createServer({ cert: certificate["tls.crt"], key: certificate["tls.key"] }, serve);
        const proxy = http.createServer().on("connect", tunnel);
        servers = [site, proxy];
        sitePort = await listen(site);
        proxyAddress = `127.0.0.1:${await listen(proxy)}`;
        tunnels = [];
        isTrusted = true;
        const { connect } = tls;
        mock.method(dns, "lookup", lookup);
        mock.method(tls, "connect", (options: tls.ConnectionOptions) =>
            connect({ ...options, ca: isTrusted ? certificate["ca.crt"] : [] }),
        );
    });

    afterEach(() => {
        mock.restoreAll();
        servers.forEach((server) => server.close());
    });

    for (const [variable, scheme] of [
        ["HTTPS_PROXY", "http://"],
        ["https_proxy", ""],
    ] as const) {
        it(`uses ${variable}=${scheme}USER:PASSWORD@HOST, also after a redirect`, async () => {
            process.env[variable] = `${scheme}${CREDENTIALS}@${proxyAddress}`;
            assert.ok(await downloadKind(), machine.printed);
            assert.deepEqual(tunnels, ["site.test", "files.test"]);
        });
    }

    it("connects directly to a host in NO_PROXY", async () => {
        Object.assign(process.env, { HTTPS_PROXY: `${CREDENTIALS}@${proxyAddress}`, NO_PROXY: "other, files.test" });
        assert.ok(await downloadKind(), machine.printed);
        assert.deepEqual(tunnels, ["site.test"]);
    });

    it("names the cause without a proxy, and tries again once there is one", async () => {
        assert.equal(await downloadKind(), false);
        assert.match(machine.printed, /ENOTFOUND site.test[^]*HTTPS_PROXY/);
        assert.equal(isKnownUnreachable("site.test"), true);
        process.env.HTTPS_PROXY = proxyAddress;
        assert.equal(isKnownUnreachable("site.test"), false);
    });

    it("names the proxy and its refusal, but not the password", async () => {
        process.env.HTTPS_PROXY = `http://me:wrong@${proxyAddress}`;
        assert.equal(await downloadKind(), false);
        assert.match(machine.printed, new RegExp(`through the proxy ${proxyAddress}: .*407`));
        assert.doesNotMatch(machine.printed, /wrong/);
    });

    it("names an untrusted certificate", async () => {
        process.env.HTTPS_PROXY = `${CREDENTIALS}@${proxyAddress}`;
        isTrusted = false;
        assert.equal(await downloadKind(), false);
        assert.match(machine.printed, /unable to verify the first certificate[^]*NODE_EXTRA_CA_CERTS/);
    });

    it("connects directly if the proxy is not an HTTP proxy, and says so", async () => {
        for (const proxy of [`socks5://me:secret@${proxyAddress}`, "http://me:secret@"]) {
            process.env.HTTPS_PROXY = proxy;
            machine.printed = "";
            assert.equal(await downloadKind(), false);
            assert.match(machine.printed, /without the proxy, which is not an http.* URL: .*ENOTFOUND site.test/);
            assert.doesNotMatch(machine.printed, /secret/);
        }
    });
});

describe("a program in the network of the built-in cluster or of the script tests", () => {
    const machine = useMachine();

    for (const [script, ...args] of [
        ["tools/dev-cluster/kubernetes/with-resolver.sh", "--inside", "resolv.conf"],
        ["tools/test-runner/sandbox.sh"],
    ] as const) {
        it(`gets no proxy from ${script}, because none is reachable from there`, () => {
            ["mount", "readlink", "busybox"].forEach((program) => machine.stub(program, ""));
            for (const variable of ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"]) {
                process.env[variable] = "http://proxy.test";
            }
            const argv = [path.join(CHECKOUT, script), ...args, "/usr/bin/env"];
            const variables = execFileSync("/bin/sh", argv, { encoding: "utf8" });
            assert.match(variables, /^PATH=/m);
            assert.doesNotMatch(variables, /proxy\.test/);
        });
    }
});
