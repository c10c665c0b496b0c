// Runs the fault matrix's load against a real etcd. Its history must pass the checker, and fail after tampering.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { must } from "../../../tools/support/run";
import { clock, type Operation } from "../../chaos/faults/history";
import { APPLICATION_KEYS, Load } from "../../chaos/faults/load";
import type { Figures } from "../../chaos/faults/tally";
import { judge } from "../../chaos/faults/verdict";
import { call, login } from "../../support/shell/client";
import { Cluster } from "../../support/shell/cluster";
import { sandboxRoot } from "../../../tools/test-runner/sandbox";

let cluster: Cluster;
let url: string;

const file = (name: string) => path.join(sandboxRoot(), `${name}.jsonl`);
const startLoad = (name: string) =>
    Load.start({ targets: () => [url], passwords: [cluster.password], file: file(name) });
const read = (name: string) =>
    fs
        .readFileSync(file(name), "utf8")
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line) as Operation);

/** Waits until the load has completed that many more operations. */
async function progress(load: Load, operations: number): Promise<void> {
    const { acknowledged } = load.figures;
    await cluster.waitFor("the load to make progress", () => load.figures.acknowledged >= acknowledged + operations);
}

/** Stops the load and asserts that no write was lost. */
async function finish(load: Load): Promise<Figures> {
    await load.stop();
    await load.finalReads(url);
    assert.deepEqual(await load.lost(url), []);
    return load.figures;
}

describe("the load and the checker", () => {
    before(async () => {
        cluster = await Cluster.ready({ replicas: 1 });
        url = cluster.pod(0).clientUrl;
    });

    after(() => cluster.destroy());

    describe("on an undisturbed etcd", () => {
        let operations: Operation[];
        let figures: Figures;
        let milliseconds: number;

        before(async () => {
            const load = await startLoad("calm");
            const began = performance.now();
            await progress(load, 1500);
            figures = await finish(load);
            milliseconds = performance.now() - began;
            operations = read("calm");
        });

        /** The checker's verdict after changing the value that one operation read. */
        async function verdictWith(operation: Operation, found: string): Promise<string> {
            const lines = operations.map((each) => JSON.stringify(each === operation ? { ...each, found } : each));
            fs.writeFileSync(file("tampered"), lines.join("\n"));
            const { verdict, key } = await judge([file("tampered")]);
            assert.equal(key, operation.key);
            return verdict;
        }

        /** For the first key: the first value written, the second-to-last read and the final read. */
        function landmarks() {
            const ofKey = operations.filter(({ key }) => key === operations[0]!.key);
            const [first] = ofKey.flatMap((each) => (each.op === "put" || each.swapped ? [each] : []));
            const [read, final] = ofKey.filter(({ op }) => op === "get").slice(-2);
            assert.ok(first && "value" in first && read && final && final === ofKey.pop());
            return { value: first.value, read, final };
        }

        it("accept the history", async () => {
            const verdict = await judge([file("calm")]);
            assert.deepEqual(verdict, { ...verdict, verdict: "ok", operations: operations.length, maybe: 0 });
            assert.ok(verdict.keys > 4, "no key was replaced by a new one");
        });

        it("record all three operations, no failures and no large gap", () => {
            for (const kind of ["put", "get", "cas"]) {
                assert.ok(operations.filter(({ op }) => op === kind).length > 200, kind);
            }
            assert.ok(operations.some(({ swapped }) => swapped === true));
            assert.ok(operations.some(({ swapped }) => swapped === false));
            const { failed, maybe, gap } = figures;
            assert.ok(failed + maybe === 0 && gap > 0 && gap < 0.8 * milliseconds, JSON.stringify(figures));
        });

        it("reject the history when one acknowledged write is lost", async () => {
            const { value, final } = landmarks();
            assert.equal(await verdictWith(final, value), "illegal");
        });

        it("reject the history when one read is stale", async () => {
            const { value, read } = landmarks();
            assert.equal(await verdictWith(read, value), "illegal");
        });
    });

    it("accept the history of an etcd that hangs and is killed repeatedly", async () => {
        const load = await startLoad("killed");
        await progress(load, 200);
        cluster.pod(0).signalEtcd("SIGSTOP");
        await cluster.waitFor("writes to time out", () => load.figures.maybe > 0);
        // etcd then applies the writes whose clients have timed out.
        cluster.pod(0).signalEtcd("SIGCONT");
        for (let round = 0; round < 3; round++) {
            await progress(load, 200);
            await cluster.pod(0).kill9();
            await cluster.pod(0).start();
        }
        await progress(load, 200);
        const { maybe, failed, gap } = await finish(load);
        assert.ok(failed > maybe && gap > 4000, JSON.stringify(load.figures));
        const verdict = await judge([file("killed")]);
        assert.deepEqual(verdict, { ...verdict, verdict: "ok", maybe });
    });

    it("count rejected tokens, but not as failures", async () => {
        const load = await startLoad("tokens");
        // Setting a user's password invalidates its tokens, even if the password stays the same.
        const { password } = cluster;
        await call(url, "auth/user/changepw", { name: "root", password }, await login(url, password));
        const refused = () => load.figures.renewed.balanced + load.figures.renewed.pinned;
        await cluster.waitFor("a token to be refused", () => refused() > 0);
        await progress(load, 200);
        assert.equal((await finish(load)).failed, 0);
        assert.equal((await judge([file("tokens")])).verdict, "ok");
    });

    it("report an application with too many or too few permissions", async () => {
        const application = async () => ({ username: "app", password: "application" });
        const asked = async (...args: string[]) => cluster.etcdctl(cluster.pod(0), args);
        const permissionViolations = async (name: string) => {
            const options = { targets: () => [url], passwords: [cluster.password], file: file(name), application };
            const load = await Load.start(options);
            await cluster.waitFor("three tries", () => load.denied + load.permissionViolations.length > 2);
            await finish(load);
            return load.permissionViolations;
        };
        await asked("user", "add", "app:application");
        await asked("role", "add", "app");
        await asked("user", "grant-role", "app", "app");
        for (const prefix of APPLICATION_KEYS) {
            await asked("role", "grant-permission", "--prefix", "app", "readwrite", prefix);
        }
        assert.deepEqual(await permissionViolations("right"), []);
        await asked("role", "grant-permission", "--prefix", "app", "readwrite", "x/");
        assert.match((await permissionViolations("much")).join(), /^x\/\w+ was read,x\/\w+ was written,/);
        await asked("role", "revoke-permission", "--prefix", "app", "x/");
        await asked("role", "revoke-permission", "--prefix", "app", "w/");
        assert.match((await permissionViolations("little")).join(), /permission denied/);
    });

    it("reject the history after a snapshot restore, unless they know when the snapshot was taken", async () => {
        const pod = cluster.pod(0);
        const snapshot = path.join(sandboxRoot(), "snapshot.db");
        const load = await startLoad("rewound");
        await progress(load, 200);
        const begun = clock();
        await cluster.etcdctl(pod, ["snapshot", "save", snapshot]);
        const ended = clock();
        await progress(load, 200);
        await load.stop();
        await pod.vanish();
        fs.rmSync(pod.path("data/default.etcd"), { recursive: true });
        const member = ["--name", pod.name, "--initial-cluster", `${pod.name}=${cluster.peerUrl(0)}`];
        const place = [
            "--initial-advertise-peer-urls",
            cluster.peerUrl(0),
            "--data-dir",
            pod.path("data/default.etcd"),
        ];
        await must(["etcdutl", "snapshot", "restore", snapshot, ...member, ...place]);
        await pod.create();
        await cluster.allReady();

        await load.finalReads(url);
        assert.equal((await judge([file("rewound")])).verdict, "illegal");
        assert.notDeepEqual(await load.lost(url), []);
        load.rewind(begun, ended);
        await load.finalReads(url);
        assert.equal((await judge([file("rewound")])).verdict, "ok");
        assert.deepEqual(await load.lost(url), []);
    });

    it("report a stream write that is missing from the cluster", async () => {
        const load = await startLoad("emptied");
        await progress(load, 100);
        await load.stop();
        const all = { key: Buffer.from("w/").toString("base64"), range_end: Buffer.from("w0").toString("base64") };
        const { deleted } = await call(url, "kv/deleterange", all, await login(url, cluster.password));
        const lost = await load.lost(url);
        assert.ok(lost.length > 0 && lost.length <= Number(deleted), `${lost.length} of ${String(deleted)}`);
    });
});
