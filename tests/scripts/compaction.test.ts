// etcd reads its compaction settings from the pod template's variables, and compacts automatically.
import assert from "node:assert/strict";

import { etcdContainer } from "../../components/etcd-cluster/resources/members/etcd-container";
import { resolve } from "../../components/etcd-cluster/settings/options/resolve";
import { base64, call, decode, login, put, type KeyValue } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

const KEY = "history";

/** The pod template's ETCD_ variables. */
const variables = (autoCompaction: string) =>
    Object.fromEntries(
        (etcdContainer(resolve({ autoCompaction }), "token").env as { name: string; value?: string }[])
            .filter(({ name }) => name.startsWith("ETCD_"))
            .map(({ name, value }) => [name, value!]),
    );

/** The compaction mode and retention that etcd logged at each start. */
const taken = ({ log }: FakePod) =>
    [...log.matchAll(/"auto-compaction-mode":"(\w*)","auto-compaction-retention":"(\w*)"/g)].map(([, ...said]) => said);

describe("history", () => {
    it("is compacted by etcd after the configured retention time", () =>
        Cluster.with({ replicas: 1, env: variables("1h") }, async (cluster) => {
            const [pod] = cluster.pods as [FakePod];
            await cluster.createPods();
            await cluster.allReady();
            // etcd may start more than once during bootstrap.
            assert.ok(taken(pod).length > 0, "etcd did not log its compaction settings");
            taken(pod).forEach((said) => assert.deepEqual(said, ["periodic", "1h0m0s"]));

            // The program's minimum of five minutes is too long for a test, so override the same variable.
            pod.spec.env.ETCD_AUTO_COMPACTION_RETENTION = "5s";
            await pod.delete();
            await pod.create();
            await cluster.allReady();
            assert.deepEqual(taken(pod).pop(), ["periodic", "5s"]);
            const token = await login(pod.clientUrl, cluster.password);
            const read = async (revision?: string) => {
                const { kvs, header } = await call(pod.clientUrl, "kv/range", { key: base64(KEY), revision }, token);
                return { values: (kvs as KeyValue[]).map(({ value }) => decode(value)), header };
            };
            await put(pod.clientUrl, KEY, "before", token);
            const { revision } = (await read()).header as { revision: string };
            await put(pod.clientUrl, KEY, "after", token);
            const isGone = () =>
                read(revision).then(
                    ({ values }) => assert.deepEqual(values, ["before"]),
                    (error: Error) =>
                        /required revision has been compacted/.test(error.message) || Promise.reject(error),
                );
            await cluster.waitFor("the older revision to be compacted", async () => (await isGone()) === true, 120);
            assert.deepEqual((await read()).values, ["after"]);
        }));

    it("is kept forever when autoCompaction is off", () =>
        Cluster.with({ replicas: 1, env: variables("off") }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            assert.deepEqual(taken(cluster.pods[0]!).pop()?.[1], "0s");
        }));
});
