// The default toolbox and the archiver's image resolve names with musl, which gives up at the first search domain that answers
// SERVFAIL or without data. Pods inherit such domains from their node.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as http from "http";
import * as path from "path";

import type { V1PodSpec } from "@kubernetes/client-node";

import type { Cluster } from "../../cli/cluster/cluster";
import { askOldMembers } from "../../cli/cluster/old-members";
import type { EtcdClusterArgs } from "../../components";
import { collect, type Outcome } from "../../tools/support/run";
import { SCRIPTS } from "../../tools/support/scripts";
import { sandboxRoot } from "../../tools/test-runner/sandbox";
import { DnsServer } from "../support/shell/dns";
import { podOf } from "../support/unit/manifests";

const NODE_DOMAIN = "corp.example";
const ADDRESS = "127.0.53.1";
const METRICS_PORT = 2381;
const METRICS = 'etcd_server_id{server_id="a1"} 1\n';

/** The file that the kubelet writes for a member. A later option overrides an earlier one. */
function resolvConf(args: EtcdClusterArgs, domain: string): string {
    const options = (podOf(args) as V1PodSpec).dnsConfig?.options ?? [];
    return [
        `search default.svc.${domain} svc.${domain} ${domain} ${NODE_DOMAIN}`,
        `nameserver ${ADDRESS}`,
        ...[{ name: "ndots", value: "5" }, ...options].map(({ name, value }) => `options ${name}:${value}`),
        "",
    ].join("\n");
}

/** Runs `code` with the resolver and the wget of a pod that has these settings. */
function inPod(code: string, args: EtcdClusterArgs = {}, words: string[] = []): Promise<Outcome> {
    const { clusterDomain = "cluster.local", stableAddresses } = args;
    const directory = fs.mkdtempSync(path.join(sandboxRoot(), "musl-"));
    fs.writeFileSync(path.join(directory, "resolv.conf"), resolvConf(args, String(clusterDomain)));
    execFileSync("busybox", ["--install", "-s", directory]);
    const script = `mount --bind resolv.conf /etc/resolv.conf || exit; ${code}`;
    const env = {
        PATH: `${directory}:${process.env.PATH}`,
        SCRIPTS_DIR: SCRIPTS,
        STATE_DIR: directory,
        ...{ POD_NAME: "db-0", POD_NAMESPACE: "default", SET_NAME: "db", SERVICE_NAME: "db" },
        ...{ CLUSTER_STATE_NAME: "state", REQUEST_NAME: "request", INITIAL_CLUSTER_TOKEN: "token" },
        CLUSTER_DOMAIN: String(clusterDomain),
        STABLE_ADDRESSES: stableAddresses ? "yes" : "",
    };
    return collect(["unshare", "--mount", "sh", "-c", script, "sh", ...words], { cwd: directory, env });
}

/** Requests `url`, a shell word, as the scripts do. */
async function get(url: string, args?: EtcdClusterArgs): Promise<string> {
    const modules = 'for module in env text pod etcd; do . "$SCRIPTS_DIR/lib/$module.sh"; done';
    const { stdout, stderr } = await inPod(`${modules}; etcd_http_get ${url}`, args);
    return stdout + stderr;
}

for (const [answer, rcode] of Object.entries({ SERVFAIL: 2, "without data": 0 })) {
    describe(`with musl, and a search domain that answers ${answer},`, () => {
        const dns = new DnsServer(ADDRESS);
        const server = http.createServer((_request, response) => response.end(METRICS));

        before(async () => {
            dns.brokenDomains.set(NODE_DOMAIN, rcode);
            await dns.start();
            await once(server.listen(METRICS_PORT, ADDRESS), "listening");
        });

        after(async () => {
            dns.stop();
            await once(server.close(), "close");
        });

        const members: Record<string, EtcdClusterArgs> = {
            "db-1.db.default.svc.cluster.local": {},
            "db-1.default.svc.cluster.local": { stableAddresses: true },
            "db-1.db.default.svc.k8s": { clusterDomain: "k8s" },
            "db-1.default.svc.k8s": { clusterDomain: "k8s", stableAddresses: true },
        };
        for (const [name, args] of Object.entries(members)) {
            it(`the scripts reach the member ${name}`, async () => {
                dns.publish(name, ADDRESS);
                assert.equal(await get('"$(pod_metrics_url 1)/metrics"', args), METRICS);
            });
        }

        it("the scripts reach an old member outside the Kubernetes cluster", async () => {
            dns.publish("etcd-0.example.org", ADDRESS);
            assert.equal(await get(`http://etcd-0.example.org:${METRICS_PORT}/version`), METRICS);
        });

        it("the command reaches an old member outside the Kubernetes cluster", async () => {
            dns.publish("etcd-0.example.org", ADDRESS);
            const call: Cluster["call"] = (_pod, [name, ...args]) =>
                inPod(`sh "$SCRIPTS_DIR/member/for-cli/${name}.sh" "$@"`, {}, args);
            const cluster = { name: "db", namespace: "default", call } as Cluster;
            const urls = [`http://etcd-0.example.org:${METRICS_PORT}`];
            const [member] = await askOldMembers(cluster, "db-0", [
                { id: "a1", name: "old", peerUrls: urls, clientUrls: urls, isLearner: false },
            ]);
            assert.equal(member?.hasQuorum, true);
        });

        it("the scripts reach an old member whose name needs a search domain", async () => {
            dns.publish("etcd-0.etcd.old.svc.cluster.local", ADDRESS);
            const url = `http://etcd-0.etcd.old.svc:${METRICS_PORT}/version`;
            assert.equal(await get(url, { stableAddresses: true }), METRICS);
        });
    });
}
