// Planned restarts behind a DNS cache. `npm run bench -- dns` measures the write gaps, and the journey covers a rolling
// change.
import assert from "node:assert/strict";

import { ordinalsOf } from "../../../components/etcd-cluster/names";
import { cliOk } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { firstUp } from "../../support/e2e/first-up";
import { drainAllNodes, restartAll } from "../../support/e2e/planned-restarts";
import { readyMeansReachable } from "../../support/reachability";
import { login } from "../../support/shell/client";

describe("behind a DNS cache of 30 s", () => {
    it("a member is never Ready before its name resolves to it, in etcd-cluster restart or a node drain", () =>
        EtcdStack.with({ affinity: "hard" }, async (stack) => {
            const { view } = await firstUp(stack, 3);
            const members = await view.members();
            assert.equal(await readyMeansReachable(view, () => restartAll(stack)), 3);
            assert.equal(await readyMeansReachable(view, () => drainAllNodes(stack, view)), 3);
            assert.deepEqual(await view.complete(3), members);
        }));

    it("stableAddresses is turned on and off under load, and holds through kubectl scale and a lost disk", () =>
        EtcdStack.with({}, async (stack) => {
            const { view } = await firstUp(stack, 3);
            const writer = view.writer();
            const hasPeerUrls = async (subdomain: string, count: number) => {
                const list = await cliOk(stack, "etcdctl -- member list -w json");
                const urls = JSON.parse(list).members.flatMap(({ peerURLs }: { peerURLs: string[] }) => peerURLs);
                const host = (ordinal: number) => `${stack.name}-${ordinal}.${subdomain}.svc.cluster.local`;
                assert.deepEqual(
                    urls.sort(),
                    ordinalsOf(count).map((each) => `https://${host(each)}:2380`),
                );
            };
            try {
                await stack.configure({ stableAddresses: "true" });
                await stack.upped();
                await hasPeerUrls(stack.namespace, 3);
                for (const url of (await EtcdView.of(stack)).endpoints) {
                    assert.match(url, new RegExp(`-\\d\\.${stack.namespace}\\.svc`));
                    await login(url, view.password);
                }
                await stack.kubectl("scale", "statefulset", stack.name, "--replicas=4");
                await view.settled(4);
                await cliOk(stack, "member replace 1 --yes");
                await hasPeerUrls(stack.namespace, 4);

                await stack.unset("stableAddresses");
                await stack.upped("--refresh");
                await hasPeerUrls(`${stack.name}.${stack.namespace}`, 3);
                assert.doesNotMatch(await stack.kubectl("get", "services", "-o", "name"), /-\d$/m);
            } finally {
                await writer.stop();
            }
            assert.deepEqual(await writer.lost(view.endpoint), []);
            await view.sameData();
        }));
});
