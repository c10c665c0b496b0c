/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// Each script is in one ConfigMap, and a change to a Job's scripts restarts no member.
import assert from "node:assert/strict";
import fs from "fs";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { bundle } from "../../../components/etcd-cluster/resources/backup/archiver-bundle";
import { hashOf, jobScripts, scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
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

/** The resources with a pod template, other than the StatefulSet. */
const JOBS = [
    ...["etcd-rollout", "etcd-backup", "etcd-backup-gate", "etcd-backup-metrics", "etcd-before-change"],
    ...["etcd-restore", "etcd-defrag", "etcd-repair", "etcd-storage", "etcd-backup-volume"],
];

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

/** The names of the resources that `resource` waits for, directly or through others. */
function awaitedBy(registered: Registered[], resource: Registered): Set<string> {
    const names = new Set<string>(resource.options.dependsOn);
    for (const name of names) {
        registered
            .filter((each) => each.name === name)
            .forEach((each) => each.options.dependsOn?.forEach(names.add, names));
    }
    return names;
}

describe("the scripts ConfigMaps", () => {
    it("hold each script once, and the program for backups and restores", async () => {
        const files = jobScripts().flatMap(Object.keys);
        assert.equal(new Set(files).size, files.length);
        for (const args of [{}, ALL_WORKLOADS]) {
            const names = (await register(args)).map(({ name }) => name).filter((name) => name.includes("-scripts-"));
            const archives = [...jobScripts(), bundle()];
            assert.deepEqual(names.sort(), archives.map((scripts) => `etcd-scripts-${hashOf(scripts)}`).sort());
        }
    });

    it("are created before the pods that mount them, and hold every script that the pods start", async () => {
        const registered = await register(ALL_WORKLOADS);
        for (const name of ["etcd", ...JOBS]) {
            const { spec } = templateOf(registered, name);
            const { sources } = spec.volumes.find((each: any) => each.name === "packed-scripts").projected;
            const awaited = awaitedBy(registered, withPods(registered, name));
            for (const { configMap } of sources) {
                const resource = registered.find(({ inputs }) => (inputs.metadata as any)?.name === configMap.name)!;
                assert.ok(awaited.has(resource.name), name);
            }
            const shipped = name === "etcd" ? scriptsFor("member") : Object.assign({}, ...jobScripts());
            for (const [, script] of JSON.stringify(spec).matchAll(/"\/scripts\/([^":]+)"/g)) {
                assert.ok(script! in shipped, `${name} does not mount ${script}`);
            }
        }
    });

    async function changedBy(script: string): Promise<string[]> {
        const [before, after] = [await register(ALL_WORKLOADS), await register(ALL_WORKLOADS, script)];
        return ["etcd", ...JOBS].filter(
            (name) => JSON.stringify(templateOf(before, name)) !== JSON.stringify(templateOf(after, name)),
        );
    }

    it("leave the members' pod template unchanged when a Job's script changes", async () => {
        assert.deepEqual(await changedBy("backup/gate.sh"), JOBS);
    });

    it("restart the members through a new rollout Job when a member script changes", async () => {
        assert.deepEqual(await changedBy("member/start.sh"), ["etcd", ...JOBS]);
    });
});
