/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// Each workload mounts its own scripts ConfigMap, so a script change affects only the workloads that run the script.
import assert from "node:assert/strict";
import fs from "fs";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { bundle } from "../../../components/etcd-cluster/resources/backup/archiver-bundle";
import { hashOf, scriptsFor, type Workload } from "../../../components/etcd-cluster/resources/shared/scripts";
import { mockEngine, settled, type Registered } from "../../support/unit/mocks";

const BACKUP = { schedule: "@daily", volume: "claim" };
const ALL_WORKLOADS: EtcdClusterArgs = {
    backup: BACKUP,
    defragmentation: "@hourly",
    recoverFrom: 0,
    recoverSnapshot: "backup:latest",
    confirmStorageMigration: "1Gi",
    replaceLostMemberAfter: "15m",
};

/** The resources with a pod template, by the workload whose scripts they run. */
const RESOURCES: Record<Workload, string[]> = {
    member: ["etcd"],
    rollout: ["etcd-rollout"],
    backup: ["etcd-backup", "etcd-backup-gate", "etcd-backup-metrics", "etcd-before-change", "etcd-restore"],
    defrag: ["etcd-defrag"],
    replace: ["etcd-repair"],
    migration: ["etcd-storage"],
};

const configMapOf = (workload: Workload) => `etcd-scripts-${hashOf(scriptsFor(workload))}`;

/** Registers a cluster as if a comment had been appended to `editedScript`. */
async function register(args: EtcdClusterArgs, editedScript?: string): Promise<Registered[]> {
    const { readFileSync } = fs;
    fs.readFileSync = ((file: string, options: any) => {
        const content = readFileSync(file, options);
        return String(file).endsWith(`/scripts/${editedScript}`) ? `${content}# edited\n` : content;
    }) as typeof readFileSync;
    try {
        const registered = mockEngine();
        new EtcdCluster("etcd", args);
        await settled();
        return registered;
    } finally {
        fs.readFileSync = readFileSync;
    }
}

const withPods = (registered: Registered[], name: string) =>
    registered.find((each) => each.name === name && /:(StatefulSet|Job|CronJob|Deployment)$/.test(each.type))!;

function templateOf(registered: Registered[], name: string) {
    const { spec } = withPods(registered, name).inputs as any;
    return (spec.jobTemplate?.spec ?? spec).template;
}

describe("the scripts ConfigMaps", () => {
    it("exist only for the workloads that are enabled", async () => {
        const cases: [EtcdClusterArgs, Workload[]][] = [
            [{}, ["member", "rollout", "backup"]],
            [{ backup: BACKUP }, ["member", "rollout", "backup"]],
            [{ defragmentation: "@hourly" }, ["member", "rollout", "backup", "defrag"]],
            [{ tlsMigration: { stage: "prepare", from: "off" } }, ["member", "rollout", "backup", "migration"]],
        ];
        for (const [args, workloads] of cases) {
            const names = (await register(args)).map(({ name }) => name).filter((name) => name.includes("-scripts-"));
            const program = args.backup ? [`etcd-scripts-${hashOf(bundle())}`] : [];
            assert.deepEqual(names.sort(), [...workloads.map(configMapOf), ...program].sort());
        }
    });

    it("are created before the pods that mount them, and hold every script that the pods start", async () => {
        const registered = await register(ALL_WORKLOADS);
        for (const [workload, names] of Object.entries(RESOURCES) as [Workload, string[]][]) {
            const configMap = registered.find(({ name }) => name === configMapOf(workload))!;
            for (const name of names) {
                assert.ok(withPods(registered, name).options.dependsOn.includes(configMap.name), name);
                const { spec } = templateOf(registered, name);
                const volume = spec.volumes.find((each: any) => each.name === "scripts").configMap;
                assert.equal(volume.name, (configMap.inputs.metadata as any).name, name);
                for (const [, script] of JSON.stringify(spec).matchAll(/"\/scripts\/([^":]+)"/g)) {
                    assert.ok(script! in scriptsFor(workload), `${name} does not mount ${script}`);
                }
            }
        }
    });

    const { member, rollout, backup, defrag, replace, migration } = RESOURCES;
    const edits: [what: string, script: string, changed: string[]][] = [
        ["a rollout script", "rollout/rollout.sh", rollout],
        ["a backup script", "backup/save.sh", backup],
        ["a defragmentation script", "defrag/defragment.sh", defrag],
        ["a script that the Jobs share", "job/event.sh", [...rollout, ...backup, ...defrag, ...replace, ...migration]],
    ];

    async function changedBy(script: string): Promise<string[]> {
        const [before, after] = [await register(ALL_WORKLOADS), await register(ALL_WORKLOADS, script)];
        return Object.values(RESOURCES)
            .flat()
            .filter((name) => JSON.stringify(templateOf(before, name)) !== JSON.stringify(templateOf(after, name)));
    }

    for (const [what, script, changed] of edits) {
        it(`leave the members' pod template unchanged when ${what} changes`, async () => {
            assert.deepEqual(await changedBy(script), changed);
        });
    }

    it("restart the members through a new rollout Job when a member script changes", async () => {
        assert.deepEqual(await changedBy("member/start.sh"), [...member, ...rollout]);
    });
});
