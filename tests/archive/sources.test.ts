// The source of a restore pod, and the temporary pod for queries, with a real store.
import assert from "node:assert/strict";
import { randomUUID } from "crypto";
import * as fs from "fs";
import * as path from "path";
import { setTimeout as sleep } from "timers/promises";

import { formatPointName } from "../../backup-restore/catalogue/names";
import { sha256 } from "../../backup-restore/contents/segments";
import { Site } from "../support/archive/archiver";
import { GeneratedHistory } from "../support/archive/generated";
import { waitFor } from "../support/shell/wait";

/** Stores a backup whose manifest describes the content `snapshot`, and returns its name. */
async function putBackup(site: Site, directory: string, revision: number, stored = "snapshot"): Promise<string> {
    const name = formatPointName({ time: revision * 60_000, revision }, randomUUID());
    const manifest = { revision, size: 8, sha256: sha256(Buffer.from("snapshot")), namespace: "test", stack: "a/b" };
    await site.store.putAll({
        [`${directory}/${name}.db`]: stored,
        [`${directory}/${name}.json`]: JSON.stringify(manifest),
    });
    return name;
}

describe("the source of a restore", () => {
    it("has every archived write for backup:latest, without an archiver and also through a source store", () =>
        Site.with({}, async (site) => {
            const archiver = site.archiver();
            await archiver.caughtUp();
            const revision = await site.members.put("a", "after the last snapshot");
            await archiver.caughtUp();
            archiver.kill();
            assert.deepEqual(await site.restored("backup:latest", (etcd) => etcd.values()), {
                a: "after the last snapshot",
            });

            const methods = new Set<string | undefined>();
            site.store.intercept = ({ method }) => void methods.add(method);
            const env = { STORES: "source", SOURCE_NAME: site.members.name };
            const { source, text } = await site.replay("backup:latest", { clusterId: "abc" }, env);
            assert.deepEqual(
                [source?.revision, source?.stored?.store, source?.stored?.point.isOwn],
                [revision, "source", false],
                text,
            );
            assert.deepEqual(
                [...methods].filter((method) => method !== "GET" && method !== "HEAD"),
                [],
            );
        }));

    it("says how much of a backup it has, if the download takes long", () =>
        Site.with({}, async (site) => {
            const name = await putBackup(site, `${site.members.name}/a1`, 7);
            site.store.intercept = ({ method, url }) =>
                method === "GET" && url!.split("?")[0]!.endsWith(".db") ? sleep(10_500) : undefined;
            assert.match((await site.replay(`backup:${name}`, { clusterId: "a1" })).log, /downloading: 0 of 1 MB/);
        }));

    it("refuses to replay onto a base of a newer etcd, with the version that fits", () =>
        Site.with({}, async (site) => {
            const files: Record<string, string | Buffer> = {};
            const history = new GeneratedHistory(
                "a1",
                1,
                0,
                (name, content) => (files[`${site.members.name}/${name}`] = content),
            );
            history.base(0, "x", { etcdVersion: "3.10.1" });
            await site.store.putAll(files);
            await site.assertRefused("backup:latest", /^choice: .* cannot open it\. Set version to 3\.10\.1/);
        }));

    it("only downloads a plain backup, and offers the preceding one if its hash is wrong", () =>
        Site.with({}, async (site) => {
            const { name: cluster } = site.members;
            const good = await putBackup(site, `${cluster}/a1`, 1);
            await putBackup(site, `${cluster}/a1`, 2, "snapshoT");
            const damaged = await site.replay("backup:latest");
            assert.match(damaged.text, new RegExp(`^choice: .*SHA-256.* The preceding good point is backup:${good} `));
            assert.equal(damaged.snapshot, undefined);

            const newer = await putBackup(site, `${cluster}/b2`, 3);
            const { source, snapshot } = await site.replay(`backup:${good}`, undefined, { STACK: "a/b" });
            assert.equal(fs.readFileSync(snapshot!, "utf8"), "snapshot");
            assert.deepEqual([source!.name, source!.revision, source!.newer!.name], [good, 1, newer]);
            assert.equal(source!.stored!.point.isOwn, true);
            assert.deepEqual(fs.readdirSync(path.join(path.dirname(snapshot!), "archiver")), []);

            const foreign = await site.replay(`backup:${await putBackup(site, "other/c3", 4)}`);
            assert.ok(foreign.snapshot, foreign.text);
            assert.match(foreign.text, /of cluster other \(ID c3, namespace test, stack a\/b\)$/);
        }));

    it("says that it waits for a store that never answers, and ends with an error", () =>
        Site.with({}, async (site) => {
            site.store.intercept = () => true;
            const env = { STORE_PAUSE: "7" };
            const [query, restore] = await Promise.all([
                site.archiver(env, "").run(["windows"]),
                site.replay("latest", undefined, env),
            ]);
            assert.equal(query.status, 1);
            assert.match(
                query.stderr,
                /waiting for the store to list its files \(10 s\)\n(.*\n)*error: the store has not answered/,
            );
            assert.match(restore.log, /: waiting for the store/);
            assert.match(restore.text, /^store: the store has not answered/);
        }));
});

describe("the temporary pod for queries", () => {
    it("lists the newest base of each cluster ID, and ends with its courier", () =>
        Site.with({}, async (site) => {
            const bases = [1, 2].map((day) => `2026010${day}T000000Z-${day}-00000000-0000-4000-8000-000000000000`);
            const files = bases.flatMap((name) =>
                [".db", ".json"].map((end) => [`${site.members.name}/a1/${name}${end}`, "{}"]),
            );
            await site.store.putAll(Object.fromEntries(files));
            const pod = site.archiver({ COURIERS: "own" }, "idle");
            await waitFor("the pod", () => fs.existsSync(`${pod.work}/queried`));
            const listed = async (which: string) => (await pod.query(["backups", which, "a1"])).map(({ name }) => name);
            assert.deepEqual([await listed("all"), await listed("newest")], [bases, bases.slice(1)]);
            await pod.terminate();
            assert.equal(pod.program.exitCode, 0);
        }));
});
