// The steps of a backup and of a rollback's safety backup, beside plain etcd processes. tests/scripts/backup*.test.ts run them in pods.
import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { BACKUP_STEPS, type BackupStep } from "../../backup-restore/contract";
import { OTHER_ETCDS } from "../../tools/toolchain/pins";
import { Pod, Site } from "../support/archive/archiver";
import { Kubernetes } from "../support/archive/kubernetes";
import { VERSIONS, type Members } from "../support/archive/members";
import { saveSnapshot } from "../support/archive/prepare";
import { keepVariables } from "../support/shell/backup";

const KEEP_ONE = keepVariables({ last: 1, hourly: 0, daily: 0, weekly: 0 });
const OLD = "20250101T000000Z-1";

/** Runs the containers of a backup's pod, and `before` ahead of each. Returns the last termination message. */
async function backUp(site: Site, env = {}, before?: (step: BackupStep, pod: Pod) => unknown): Promise<string> {
    const pod = new Pod(site, { POD_UID: randomUUID(), ...keepVariables(), ...env });
    const verdict = path.join(pod.work, "verdict");
    const forMembers = { ...pod.env, TERMINATION_LOG: verdict };
    const forStore = { ...site.store.env, ...forMembers, SECRETS_DIR: site.storeSecrets };
    for (const { name, needs } of BACKUP_STEPS) {
        await before?.(name, pod);
        const { status, stderr } = await pod.run(
            ["backup", name],
            undefined,
            needs === "store" ? forStore : forMembers,
        );
        if (status !== 0) {
            return fs.existsSync(verdict) ? fs.readFileSync(verdict, "utf8") : stderr;
        }
    }
    return fs.readFileSync(verdict, "utf8");
}

const manifestsOf = (site: Site) =>
    site.files(/\.json$/).map((file) => JSON.parse(fs.readFileSync(site.fileOf(file), "utf8")));

const clusterIdOf = async (members: Members) =>
    BigInt((await members.call("maintenance/status")).header.cluster_id).toString(16);

/** Writes files into the cluster ID's directory, and returns a function that lists those that are left. */
async function putFiles(site: Site, files: Record<string, string>): Promise<() => string[]> {
    const directory = `${site.members.name}/${await clusterIdOf(site.members)}`;
    await site.store.putAll(
        Object.fromEntries(Object.entries(files).map(([name, text]) => [`${directory}/${name}`, text])),
    );
    return () => Object.keys(files).filter((name) => fs.existsSync(site.store.file(directory, name)));
}

const backupFiles = (name: string, reason = "schedule") => ({
    [`${name}.db`]: "old",
    [`${name}.json`]: JSON.stringify({ reason }),
});

describe("a backup", () => {
    for (const version of [Object.keys(OTHER_ETCDS).find((each) => each.startsWith("3.4."))!, ...VERSIONS]) {
        it(`of etcd ${version} is verified without a write, after a compacted deletion, and after a later compaction`, () =>
            Site.with({ version }, async (site) => {
                const { members } = site;
                const compact = async () =>
                    members.call("kv/compaction", { revision: await members.revision(), physical: true });
                assert.match(await backUp(site), /^proven: /);
                await members.put("kept", "1");
                await members.put("gone", "1");
                await members.call("kv/deleterange", { key: btoa("gone") });
                await compact();
                assert.match(await backUp(site), /^proven: /);
                await members.put("kept", "2");
                assert.match(await backUp(site, {}, (step) => step === "verify" && compact()), /^proven: /);
                const facts = manifestsOf(site).map(({ etcdVersion, revision, agreed }) => [
                    etcdVersion,
                    revision,
                    agreed,
                ]);
                assert.deepEqual(
                    facts.sort(),
                    [1, 4, 5].map((revision) => [version, revision, 1]),
                );
            }));
    }

    it("of an empty cluster is verified although the first write follows its snapshot", () =>
        Site.with({}, async (site) => {
            assert.match(
                await backUp(site, {}, (step) => step === "verify" && site.members.put("a", "1")),
                /^proven: /,
            );
        }));

    it("reports alarm CORRUPT only if a member has it", () =>
        Site.with({ count: 3 }, async (site) => {
            const { members } = site;
            const alarm = { memberID: (await members.call("maintenance/status")).header.member_id, alarm: "CORRUPT" };
            await members.call("maintenance/alarm", { action: "ACTIVATE", ...alarm });
            assert.match(await backUp(site), /^corrupt: .*alarm CORRUPT is active/);
            await members.call("maintenance/alarm", { action: "DEACTIVATE", ...alarm });
            await members.kill(2);
            assert.match(await backUp(site), /^proven: /);
            assert.deepEqual(
                manifestsOf(site).map(({ members: answered, agreed }) => [answered, agreed]),
                [[2, 2]],
            );
            await members.kill(1);
            assert.match(await backUp(site, { QUORUM_SECONDS: "1" }), /^no-source: /);
        }));

    it("waits for members that are switched off only if it is scheduled", () =>
        Site.with({}, async (site) => {
            await site.members.stop();
            const env = { QUORUM_SECONDS: "1", LATE_SECONDS: "600" };
            assert.match(await backUp(site, { ...env, JOB_NAME: "db-backup-manual" }), /^no-source: /);
            const scheduled = backUp(site, { ...env, JOB_NAME: "db-backup-29000000" });
            setTimeout(() => void site.members.launch(0), 8000);
            assert.match(await scheduled, /^proven: /);
        }));

    it("fails if the members have another cluster ID by the time it is verified", () =>
        Site.with({}, async (site) => {
            const verdict = await backUp(site, {}, (step) => step === "verify" && site.members.bootstrap());
            assert.match(verdict, /^hash: the members belong to cluster \w+, but the snapshot belongs to/);
        }));

    it("is not taken without space for two copies", () =>
        Site.with({}, async (site) => {
            assert.match(await backUp(site, { RESTORE_OVERHEAD_KB: String(2 ** 40) }), /^room: the node has \d+ MB/);
        }));

    it("is stored uncompressed if it is large and does not shrink, and otherwise in several gzip members", () =>
        Site.with({}, async (site) => {
            site.store.backup = { compression: "gzip" };
            const fill = async (from: number, to: number) => {
                for (let key = from; key < to; key++) {
                    await site.members.put(String(key), randomBytes(1e6));
                }
            };
            await fill(0, 5);
            assert.match(await backUp(site), /^proven: .*\.db\.gz$/m);
            await fill(5, 70);
            assert.match(await backUp(site), /^proven: .*\.db$/m);
        }));

    it("deletes abandoned snapshots, and leaves the bases to the archiver", () =>
        Site.with({}, async (site) => {
            const base = backupFiles(`${OLD}-00000000${randomUUID().slice(8)}`);
            const left = await putFiles(site, { ...base, [`${OLD}-${randomUUID()}.db.gz.enc`]: "abandoned" });
            assert.match(await backUp(site, { ...KEEP_ONE, KEEP_BASES: "yes" }), /^proven: /);
            assert.deepEqual(left(), Object.keys(base));
            assert.match(await backUp(site, KEEP_ONE), /^proven: /);
            assert.deepEqual(left(), []);
        }));

    it("expires the backups of the IDs that this stack has replaced, but not their last ones or safety backups at once", () =>
        Site.with({}, async (site) => {
            const names = [1, 2, 3].map((day) => `2025010${day}T000000Z-1-${randomUUID()}`);
            const files = {
                ...backupFiles(names[0]!),
                ...backupFiles(names[1]!, "before a rollback"),
                ...backupFiles(names[2]!),
            };
            const ids = { recent: "a1", old: "a2", unrecorded: "a3", foreign: "a4" };
            const inDirectory = (id: string) =>
                Object.entries(files).map(([name, text]) => [`${site.members.name}/${id}/${name}`, text]);
            await site.store.putAll(Object.fromEntries(Object.values(ids).flatMap(inDirectory)));
            await site.store.put(`${site.members.name}/${ids.foreign}/writer`, "ConfigMap other\n");
            const daysAgo = (days: number) => Math.floor(Date.now() / 1000) - days * 86_400;
            const record = `${ids.recent}:${daysAgo(6)} ${ids.old}:${daysAgo(8)} ${ids.foreign}:1 a5:1`;
            new Kubernetes(site.members).set("configmap/unused", { data: { "replaced-clusters": record } });
            const left = () => Object.values(ids).map((id) => site.files(new RegExp(`^${id}/.*json$`)).length);

            assert.match(await backUp(site, keepVariables({ last: 7, hourly: 0, daily: 0, weekly: 0 })), /^proven: /);
            assert.deepEqual(left(), [3, 3, 3, 3]);
            assert.match(await backUp(site, KEEP_ONE), /^proven: /);
            assert.deepEqual(left(), [2, 0, 3, 3]);
        }));

    it("gets no manifest if its snapshot was deleted meanwhile", () =>
        Site.with({}, async (site) => {
            const verdict = await backUp(
                site,
                {},
                (step) => step === "publish" && fs.rmSync(site.fileOf(site.files(/\.db$/)[0]!)),
            );
            assert.match(verdict, /^publish: .* is missing from .* The backup is incomplete/);
            assert.deepEqual(site.files(/./), []);
        }));

    it("frees a full store only if the newest backup is intact, and spares bases and safety backups", () =>
        Site.with({}, async (site) => {
            assert.match(await backUp(site), /^proven: /);
            const newest = site.fileOf(site.files(/\.db$/)[0]!);
            const spared = {
                ...backupFiles(`${OLD}-00000000${randomUUID().slice(8)}`),
                ...backupFiles(`${OLD}-${randomUUID()}`, "before a rollback to x"),
            };
            const all = { ...spared, ...backupFiles(`${OLD}-${randomUUID()}`) };
            const left = await putFiles(site, all);
            site.store.refuse(403, "QuotaExceeded", ({ method }) => method === "PUT");

            assert.match(await backUp(site, { ...KEEP_ONE, RETENTION: "bucket" }), /^full: .*Nothing was deleted/);
            const whole = fs.readFileSync(newest);
            fs.writeFileSync(newest, Buffer.from(whole).fill(1, 5000, 5010));
            assert.match(await backUp(site, KEEP_ONE), /^full: .*could not be read back intact/);
            assert.deepEqual(left(), Object.keys(all));

            fs.writeFileSync(newest, whole);
            assert.match(await backUp(site, KEEP_ONE), /^full: .*backup.keep needs up to 1 MB/);
            assert.deepEqual(left(), Object.keys(spared));
        }));
});

describe("a safety backup", () => {
    /** Has the first member compared, runs `meanwhile`, and backs up that member's data. Returns the name, or the failure. */
    async function takeSafetyBackup(site: Site, meanwhile?: () => Promise<unknown>, changes = ""): Promise<string> {
        const pod = site.archiver({ POD_UID: randomUUID() }, "");
        const compared = await pod.step<object>({ step: "prepareSafety" });
        if (compared.failure) {
            return compared.failure;
        }
        await meanwhile?.();
        const comparison = Object.entries(compared.result!).map((pair) => pair.join("="));
        const argument = `nonce store taken=2027-01-01T00:00:00Z last-revision=${await site.members.revision()} confirmation=a@b ${comparison.join(" ")} ${changes}`;
        fs.mkdirSync(path.join(pod.work, "archiver/safety"), { recursive: true });
        fs.renameSync(await saveSnapshot(site.members), path.join(pod.work, "archiver/safety/snapshot.db"));
        const { result, failure } = await pod.step<string>({ step: "backUpSafety", argument });
        return failure ?? result!;
    }

    it("is verified against what the members reported before, and deletes no other backup", () =>
        Site.with({ count: 3 }, async (site) => {
            const { members } = site;
            const left = await putFiles(site, { [`${OLD}-${randomUUID()}.db`]: "abandoned" });
            await members.put("a", "1");
            assert.match(await takeSafetyBackup(site, () => members.put("a", "2")), /^20270101T000000Z-3-/);
            const compact = async () =>
                members.call("kv/compaction", { revision: await members.put("a", "3"), physical: true });
            assert.match(await takeSafetyBackup(site, compact), /^20270101T000000Z-4-/);
            assert.deepEqual(
                manifestsOf(site).map(({ revision, members: answered, agreed, reason }) => [
                    revision,
                    answered,
                    agreed,
                    reason,
                ]),
                [
                    [3, 3, 3, "before a rollback to a@b"],
                    [4, 3, 0, "before a rollback to a@b"],
                ],
            );
            assert.equal(left().length, 1);
        }));

    it("is refused if its hash differs, or if it ends before the last write", () =>
        Site.with({}, async (site) => {
            await site.members.put("a", "1");
            assert.match(
                await takeSafetyBackup(site, undefined, "hash=1"),
                /the copy differs from the members at revision 2/,
            );
            assert.match(
                await takeSafetyBackup(site, undefined, "last-revision=9"),
                /ends at revision 2, but writes stopped at 9/,
            );
            assert.deepEqual(manifestsOf(site), []);
        }));

    it("does not begin from a member whose data differs from the others'", () =>
        Site.with({ count: 3 }, async (site) => {
            await site.members.put("a", "the right value");
            const database = path.join(site.members.dataOf(0), "member/snap/db");
            await site.members.kill(0, "SIGTERM");
            fs.writeFileSync(
                database,
                fs.readFileSync(database, "latin1").replaceAll("the right", "the wrong"),
                "latin1",
            );
            await site.members.launch(0);
            assert.match(await takeSafetyBackup(site), /^hash: the data of \S+ differs .* Choose another member/);
        }));
});
