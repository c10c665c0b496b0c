// Continuous backups: their settings and pods, the names in the store, retention, and what the doctor says.
import assert from "node:assert/strict";

import { groupHistories } from "../../../backup-restore/catalogue/histories";
import { findWindows } from "../../../backup-restore/catalogue/windows";
import { Bases } from "../../../backup-restore/record/bases";
import { basesToKeep } from "../../../backup-restore/record/retention";
import { relativeSelector } from "../../../cli/backups/archiver";
import { shown } from "../../../cli/backups/key-text";
import { archiveFinding } from "../../../cli/diagnosis/backups";
import { refuseIfTooLarge } from "../../../cli/features/restore/prefix";
import { estimateGrowth } from "../../../cli/features/restore/prefix-write";
import type { EtcdClusterArgs } from "../../../components";
import { bundle } from "../../../components/etcd-cluster/resources/backup/archiver-bundle";
import { pointSelector } from "../../../components/etcd-cluster/settings/formats/recovery-points";
import { member, view } from "../../support/unit/cli-view";
import { registerCluster } from "../../support/unit/component";
import { CONFIGURATIONS } from "../../support/unit/configurations";
import { validated, warningsOf } from "../../support/unit/validation";

/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
const { backup } = CONFIGURATIONS.continuous;
const MINUTE = 60_000;
const HOUR = 3_600_000;
const DAY = 86_400_000;

const registered = async (args: EtcdClusterArgs): Promise<any[]> => (await registerCluster(args))[1];

describe("continuous backups", () => {
    it("leave the StatefulSet as it is", async () => {
        const specOf = async (args: EtcdClusterArgs) =>
            (await registered(args)).find(({ type }) => type.endsWith(":StatefulSet")).inputs;
        assert.deepEqual(await specOf({ backup }), await specOf({ backup: { ...backup, recoveryWindow: undefined } }));
    });

    it("give no container both the root password and the store's credentials, and no pod the permission to create Jobs", async () => {
        const all = await registered({
            ...CONFIGURATIONS.continuous,
            backup: { ...backup, encryptionKeySecret: "key" },
        });
        const secretsIn = (name: string) =>
            all
                .find((each) => each.name === name && each.inputs.spec?.template)
                .inputs.spec.template.spec.containers.map(({ name, volumeMounts }: any) =>
                    [
                        name,
                        ...volumeMounts
                            .map((mount: any) => mount.name)
                            .filter((each: string) => /password|store|key|account/.test(each)),
                    ].join(" "),
                );
        assert.deepEqual(secretsIn("etcd-archiver"), ["archive root-password", "courier store backup-key account"]);
        assert.deepEqual(secretsIn("etcd-restore"), ["place root-password account", "courier store backup-key"]);
        const rules = all.filter(({ type }) => type.endsWith(":Role")).flatMap(({ inputs }) => inputs.rules);
        assert.deepEqual(
            rules.filter(({ resources, verbs }) => resources.includes("jobs") && verbs.includes("create")),
            [],
        );
    });

    it("are named by the restore template, so that the command knows of them while no archiver runs", async () => {
        const annotationOf = async (args: EtcdClusterArgs) =>
            (await registered(args)).find(({ name }) => name === "etcd-replay-template").inputs.metadata.annotations[
                "etcd-cluster/continuous"
            ];
        assert.equal(await annotationOf({ backup }), "yes");
        assert.equal(await annotationOf({ backup: { ...backup, recoveryWindow: undefined } }), undefined);
    });

    it("ship a program that fits into a ConfigMap and names no path of this machine", () => {
        assert.ok(Buffer.byteLength(bundle()["archiver/main.js"]!) < 2 ** 20 / 3);
        assert.doesNotMatch(bundle()["archiver/main.js"]!, /node_modules|components\//);
    });

    it("are refused with a volume, with etcd 3.4, and with a window that is no duration", () => {
        assert.throws(
            () => validated({ backup: { schedule: "@daily", volume: "a", recoveryWindow: "7d" } }),
            /need s3, azure or gcs/,
        );
        assert.throws(
            () => validated({ backup, version: "3.4.45", allowVulnerableVersion: true }),
            /need etcd 3.5 or later/,
        );
        for (const recoveryWindow of ["7", "5m", "90d"]) {
            assert.throws(
                () => validated({ backup: { ...backup, recoveryWindow } }),
                /recoveryWindow.*from 1h to 35d/s,
            );
        }
    });

    it("take the ordinary spellings of a time, but none without a zone", () => {
        for (const text of [
            "2026-11-27T03:00Z",
            "2026-11-27 03:00:00 UTC",
            "2026-11-27t04:00:00.000+01:00",
            "2026-11-27 04:00 +0100",
            "2026-11-27 04:00:00+01",
            "2026-11-27 03:00 GMT",
        ]) {
            assert.equal(pointSelector(text), "2026-11-27T03:00:00.000Z", text);
        }
        for (const text of [
            "2026-11-27T03:00:00",
            "2026-02-30T03:00Z",
            "2026-13-01T03:00Z",
            "0",
            "-5",
            "yesterday",
            "",
        ]) {
            assert.equal(pointSelector(text), undefined, text);
        }
    });

    it("take a time before now, but only in the command", () => {
        for (const text of ["10m", "-10m", "now-10m", "10 minutes ago", "10 min ago", "600s ago", "10 Minutes Ago"]) {
            assert.deepEqual([relativeSelector(text), pointSelector(text)], ["-600000", undefined], text);
        }
        assert.deepEqual(["an hour ago", "now"].map(relativeSelector), ["-3600000", "latest"]);
        for (const text of ["10", "-10", "10M", "in 10 minutes", "2026-11-27T03:00:00", "ago", ""]) {
            assert.equal(relativeSelector(text), undefined, text);
        }
    });

    it("refuse to bring back more keys than the quota has space for", () => {
        const env = [{ name: "ETCD_QUOTA_BACKEND_BYTES", value: String(32 << 20) }];
        const sized = (dbSize: number): any => ({
            ...view([member(0)]),
            members: [{ report: { metrics: { dbSize } } }],
            statefulSet: { spec: { template: { spec: { containers: [{ name: "etcd", env }] } } } },
        });
        const growth = 200 * estimateGrowth({ key: btoa("/a/1"), past: Buffer.alloc(100_000).toString("base64") });
        refuseIfTooLarge(sized(1e6), growth);
        assert.throws(() => refuseIfTooLarge(sized(20e6), growth), /need up to 2\d.*reclaim.*quotaBackendBytes/);
        assert.throws(() => refuseIfTooLarge(sized(20e6), growth, true), /quotaBackendBytes. Do not run .*reclaim/);
    });

    it("keep their names in the store, and have a window only from a base to the next hole", () => {
        const id = "00000000-19c9-44f5-bc46-8f59bd687e34";
        const segment = (range: string, time: number) =>
            `ab/archive/20261127T030000Z-10-${id}.first/20261127T03/${range}-${time}-${"f".repeat(64)}.gz`;
        const start = Date.parse("2026-11-27T03:00:00Z");
        const paths = [
            ...[`ab/20261127T030001Z-12-${id}.json`, `ab/20261127T030001Z-12-${id}.db.gz`],
            ...[`ab/20261127T030020Z-45-${id}.json`, `ab/20261127T030020Z-45-${id}.db.gz.enc`],
            ...[`cd/20261127T030030Z-99-${id}.json`, `cd/20261127T030030Z-99-${id}.db.gz`],
            `ab/20261127T030010Z-35-${id}.db.gz`,
            ...[segment("11-20", start + 5000), segment("15-25", start + 6000)],
            `${segment("31-50", start + 25_000)}.0123456789abcdef.enc`,
        ];
        const windows = groupHistories(paths.map((path) => ({ path, size: 1 }))).flatMap(findWindows);
        assert.deepEqual(
            windows.map(({ from, to }) => [from.revision, to.revision, to.time - start]),
            [
                [12, 25, 6000],
                [45, 50, 25_000],
            ],
        );
    });

    it("keep a base from before the window at every moment, all of the last day, and one for each older hour", () => {
        const window = 3 * DAY;
        let bases: any[] = [];
        for (let now = 0; now < 5 * DAY; now += 10 * MINUTE) {
            bases = basesToKeep([...bases, { time: now }], now, window);
            assert.ok(bases[0].time <= Math.max(0, now - window) && bases[0].time >= now - window - HOUR);
            assert.equal(bases.filter(({ time }) => time >= now - DAY).length, Math.min(now, DAY) / (10 * MINUTE) + 1);
        }
        assert.equal(bases.length, 145 + 49);
        assert.deepEqual(basesToKeep([{ time: 0 }] as any, 100 * DAY, window), [{ time: 0 }]);
    });

    it("take a base before a replay at the measured rate would need half of five minutes", () => {
        const bases = Object.assign(new Bases(), { newest: { time: Date.now(), work: 5000 } });
        const reason = (work: number, rate: number) => bases.reasonFor({ work }, rate);
        assert.equal(reason(155_000, 1000), undefined);
        assert.equal(reason(155_001, 1000), "a replay would take too long");
        assert.equal(reason(155_001, 2000), undefined);
    });

    it("are diagnosed when they stop, lag or go unverified", () => {
        const healthy = {
            lagSeconds: 3,
            hasBase: true,
            startedAt: 0,
            verifySeconds: 900,
            problems: [],
            verified: { revision: 5, time: DAY },
        };
        const found = (archive: any, now = DAY) => archiveFinding(view([member(0)], { archive }), new Date(now));
        assert.equal(found(healthy), undefined);
        assert.equal(found({ silence: "the archiver is not running" })?.id, "archiver-down");
        assert.match(
            found({ ...healthy, lagSeconds: 300, problems: ["cannot upload: denied"] })!.problem,
            /5 min behind: cannot upload/,
        );
        assert.match(
            found({ ...healthy, hasBase: false, problems: ["cannot verify the archive: base b is gone"] })!.problem,
            /newest writes cannot be restored: .*base b is gone/,
        );
        assert.equal(found(healthy, DAY + 2 * HOUR)?.id, "archive-unverified");
        assert.equal(found({ ...healthy, verified: undefined }, 10 * MINUTE), undefined);
        const catchingUp = { ...healthy, verified: undefined, lastVerifiedAt: 12 * DAY };
        assert.equal(found(catchingUp, 12 * DAY + MINUTE), undefined);
        assert.match(found(catchingUp, 12 * DAY + 5 * HOUR)!.problem, /not been verified for 5 h/);
    });

    it("warns of a compaction that keeps few revisions", () => {
        const warns = (args: EtcdClusterArgs) => /the archive can get a gap/.test(warningsOf(args as never).join());
        assert.ok(warns({ backup, autoCompaction: "1000 revisions" }));
        assert.ok(!warns({ backup, autoCompaction: "1h" }) && !warns({ autoCompaction: "1000 revisions" }));
    });

    it("show keys and values without bytes that a terminal would act on", () => {
        const show = (bytes: string | number[], limit?: number) =>
            shown(Buffer.from(bytes as string).toString("base64"), limit);
        assert.equal(show("größe\n\x1b[2J\\"), "größe\\x0a\\x1b[2J\\x5c");
        assert.equal(show([0xff, 0x41]), "\\xffA");
        assert.equal(show("abcdef", 3), "abc... (6 bytes)");
    });
});
