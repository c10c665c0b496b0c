// The preflight checks reach the API server that the provider reaches, and by the same way.
import assert from "node:assert/strict";
import { once } from "events";
import * as fs from "fs";
import * as http from "http";
import type { AddressInfo, Socket } from "net";
import * as os from "os";
import * as path from "path";

import { apiServerOf, tryRequest } from "../../../components/etcd-cluster/update/api/api-server";
import { proxyFor } from "../../../components/etcd-cluster/update/api/proxy";

const kubeconfigOf = (context: string, server: string) =>
    JSON.stringify({
        "current-context": context,
        clusters: [{ name: context, cluster: { server, "insecure-skip-tls-verify": true } }],
        users: [{ name: "shared", user: {} }],
        contexts: [{ name: context, context: { cluster: context, user: "shared" } }],
    });

describe("the connection to the API server", () => {
    const environment = { ...process.env };
    let server: http.Server;
    let url: string;

    beforeEach(async () => {
        server = http.createServer().listen(0, "127.0.0.1");
        await once(server, "listening");
        url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    });
    afterEach(() => {
        server.closeAllConnections();
        server.close();
        for (const name of ["KUBECONFIG", "HTTPS_PROXY", "NO_PROXY"]) {
            delete process.env[name];
        }
        Object.assign(process.env, environment);
    });

    it("uses the current context of the first file in KUBECONFIG", async () => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "kubeconfigs-"));
        try {
            const files = ["missing", "first", "second"].map((name) => path.join(directory, name));
            files
                .slice(1)
                .forEach((file) => fs.writeFileSync(file, kubeconfigOf(file, `${url}/${path.basename(file)}`)));
            process.env.KUBECONFIG = files.join(path.delimiter);
            const paths: string[] = [];
            server.on("request", (request, response) => (paths.push(request.url!), response.writeHead(500).end()));
            await tryRequest(apiServerOf({}).then(({ core }) => core.readNamespace({ name: "apps" })));
            assert.deepEqual(paths, ["/first/api/v1/namespaces/apps"]);
        } finally {
            fs.rmSync(directory, { recursive: true });
        }
    });

    it("goes through HTTPS_PROXY", async () => {
        Object.assign(process.env, { HTTPS_PROXY: url, NO_PROXY: ".svc" });
        const tunnels: string[] = [];
        server.on("connect", (request, socket) => (tunnels.push(request.url!), socket.end("HTTP/1.1 502 No\r\n\r\n")));
        const { core } = await apiServerOf({ kubeconfig: kubeconfigOf("a", "https://api.invalid:6443") });
        await tryRequest(core.readNamespace({ name: "apps" }));
        assert.deepEqual(tunnels, ["api.invalid:6443"]);
    });

    it("is closed when a request times out", async () => {
        const closed = once(server, "connection").then(([socket]) => once(socket as Socket, "close"));
        const { core } = await apiServerOf({ kubeconfig: kubeconfigOf("a", url) }, 500);
        assert.equal(await tryRequest(core.readNamespace({ name: "apps" })), undefined);
        await closed;
    });

    it("bypasses the proxy for loopback and for NO_PROXY", () => {
        const env = {
            https_proxy: "proxy.invalid:3128",
            NO_PROXY: "corp.invalid, .sub.invalid,192.0.2.0/24,port.invalid:6443,a/b",
        };
        for (const host of [
            "localhost",
            "127.0.0.2",
            "[::1]",
            "corp.invalid",
            "a.corp.invalid",
            "a.sub.invalid",
            "192.0.2.7",
            "port.invalid:6443",
        ]) {
            assert.equal(proxyFor(`https://${host}`, env), undefined, host);
        }
        for (const host of ["xcorp.invalid", "sub.invalid", "198.51.100.7", "port.invalid"]) {
            assert.equal(proxyFor(`https://${host}`, env), "http://proxy.invalid:3128", host);
        }
        assert.equal(proxyFor("https://a.invalid", { ...env, NO_PROXY: "*" }), undefined);
    });
});
