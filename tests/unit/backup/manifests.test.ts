// The manifests of backups and restores: what each container can access, and that the members are unaffected.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import type { EtcdBackup, EtcdBackupS3 } from "../../../components/etcd-cluster/settings/types/backup";
import { backupCronJob } from "../../../components/etcd-cluster/resources/backup/cron-job";
import { backupGate, beforeChangeJob } from "../../../components/etcd-cluster/resources/backup/gate";
import { backupAccess, restoreAccess } from "../../../components/etcd-cluster/resources/backup/rbac";
import { restoreJob } from "../../../components/etcd-cluster/resources/backup/restore";
import { storeEnvironment } from "../../../components/etcd-cluster/resources/backup/store";
import { longestInterval } from "../../../components/etcd-cluster/settings/values/cron";
import { podTemplate } from "../../../components/etcd-cluster/resources/members/stateful-set";
import { networkPolicy } from "../../../components/etcd-cluster/resources/network/policies";
import { hashOf, scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import type { Plain } from "../../../components/etcd-cluster/util/unresolved";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { normalized } from "../../../components/etcd-cluster/settings/validation/normalize";
import { validated } from "../../support/unit/validation";
import { optionsOf } from "../../support/unit/options";

/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
const S3 = { bucket: "bucket", secret: "store-keys", region: "eu-central-1", prefix: "a/b" };
const TO_S3: EtcdClusterArgs = { backup: { schedule: "0 * * * *", s3: S3 } };
const TO_VOLUME: EtcdClusterArgs = { backup: { schedule: "0 * * * *", volume: "claim" } };

/** The CronJob for these arguments, as a plain object. */
const cronJob = (args: EtcdClusterArgs) => backupCronJob(optionsOf(args), "token") as any;
const podOf = (args: EtcdClusterArgs) => cronJob(args).spec.jobTemplate.spec.template.spec;
const steps = (args: EtcdClusterArgs) => [...podOf(args).initContainers, ...podOf(args).containers] as any[];
const mountsOf = (container: any) => container.volumeMounts.map(({ name }: any) => name) as string[];

describe("the restore Job", () => {
    const args: EtcdClusterArgs = { ...TO_S3, recoverFrom: 2, recoverSnapshot: "backup:latest" };
    const options = optionsOf(args);
    const job = restoreJob(options, "token", "2 nonce file") as any;
    const { spec } = job.spec.template;

    it("keeps the store's credentials apart from the root password and the API token", () => {
        assert.equal(spec.automountServiceAccountToken, false);
        const mounting = (volume: string) =>
            [...spec.initContainers, ...spec.containers]
                .filter((each) => mountsOf(each).includes(volume))
                .map(({ name }) => name);
        assert.deepEqual(["store", "root-password", "account"].map(mounting), [["courier"], ["place"], ["place"]]);
    });

    const podFor = (more: EtcdClusterArgs) => (restoreJob(optionsOf(more), "token", "0 n f") as any).spec.template.spec;

    it("needs no store and no rclone for a file", () => {
        for (const more of [{}, TO_VOLUME]) {
            const { initContainers, containers, volumes } = podFor({ ...more, recoverSnapshot: "snapshot.db" });
            const { images, toolboxImage } = optionsOf({});
            const used = new Set([...initContainers, ...containers].map(({ image }) => image));
            assert.deepEqual(used, new Set([toolboxImage, images.kubectl, images.etcd, images.node]));
            assert.ok(!volumes.some(({ persistentVolumeClaim }: any) => persistentVolumeClaim));
        }
    });

    it("reads recoverStore in a container of its own, and mounts its volume read-only", () => {
        const recoverStore = { volume: "theirs", name: "production", encryptionKeySecret: "their-key" };
        const { containers, volumes } = podFor({ ...args, recoverStore });
        const source = containers.find(({ name }: any) => name === "source-courier");
        const values = (name: string) =>
            source.env.filter((each: any) => each.name === name).map(({ value }: any) => value);
        assert.deepEqual(["SET_NAME", "STORE", "DESTINATION"].map(values), [["production"], ["source"], ["/backup"]]);
        assert.deepEqual(
            mountsOf(source).filter((name) => /store|backup/.test(name)),
            ["source-backup-key", "source-backup"],
        );
        assert.deepEqual(volumes.find(({ name }: any) => name === "source-backup").persistentVolumeClaim, {
            claimName: "theirs",
            readOnly: true,
        });
    });

    it("may exec into, delete and resize only the target member, and end only its own Job", () => {
        const { rules } = restoreAccess(options, 2).role as any;
        const privileged = rules.filter(
            ({ resources, verbs }: any) =>
                resources.includes("pods/exec") || verbs.includes("delete") || verbs.includes("patch"),
        );
        assert.deepEqual(
            privileged.map(({ resources, resourceNames }: any) => [...resources, ...resourceNames]),
            [
                ["configmaps", "infra-etcd-cluster-formation"],
                ["pods/exec", "infra-etcd-cluster-2"],
                ["pods", "infra-etcd-cluster-2"],
                ["persistentvolumeclaims", "datadir-infra-etcd-cluster-2"],
                ["jobs", "infra-etcd-cluster-restore"],
            ],
        );
        assert.deepEqual([...new Set(rules.flatMap(({ verbs }: any) => verbs))].sort(), [
            "create",
            "delete",
            "get",
            "list",
            "patch",
            "update",
        ]);
        const writes = rules.filter(({ verbs }: any) => verbs.includes("create"));
        assert.deepEqual(
            writes.flatMap(({ resources }: any) => resources),
            ["events", "pods/exec"],
        );
    });
});

describe("scheduled backups", () => {
    it("never block each other, have a deadline, and are made up however late", () => {
        const { schedule, timeZone, concurrencyPolicy, startingDeadlineSeconds, jobTemplate } = cronJob(TO_S3).spec;
        assert.deepEqual([schedule, timeZone, concurrencyPolicy], ["0 * * * *", "Etc/UTC", "Allow"]);
        assert.equal(startingDeadlineSeconds, undefined);
        const { backoffLimit, activeDeadlineSeconds, template } = jobTemplate.spec;
        assert.deepEqual([backoffLimit, activeDeadlineSeconds, template.spec.restartPolicy], [2, 3600, "Never"]);
    });

    it("wait for a cluster that is switched off until the next run is due, but at most a week", () => {
        const hours = (schedule: string) =>
            cronJob({ backup: { ...TO_S3.backup, schedule } }).spec.jobTemplate.spec.activeDeadlineSeconds / 3600;
        assert.deepEqual(["*/5 9-17 * * *", "0 0 * * 1-5", "@every 6h", "@yearly"].map(hours), [1, 24, 6, 168]);
    });

    it("run their steps in order, without privileges", () => {
        assert.deepEqual(
            steps(TO_S3).map(({ name, image }) => [name, image.replace(/:.*/, "")]),
            [
                ["toolbox", "docker.io/library/busybox"],
                ["kubectl", "registry.k8s.io/kubectl"],
                ["etcd-tools", "gcr.io/etcd-development/etcd"],
                ["store-tools", "docker.io/rclone/rclone"],
                ...["save", "copy", "verify", "publish"].map((name) => [name, "docker.io/library/node"]),
            ],
        );
        const { serviceAccountName, securityContext } = podOf(TO_S3);
        assert.equal(serviceAccountName, "infra-etcd-cluster-backup");
        assert.equal(securityContext.runAsNonRoot, true);
        steps(TO_S3).forEach((container) => {
            assert.equal(container.securityContext.readOnlyRootFilesystem, true, container.name);
            assert.deepEqual(container.securityContext.capabilities, { drop: ["ALL"] });
        });
    });

    it("use the defaults for settings that are undefined", () => {
        const unset = { image: undefined, beforeChange: undefined, timeZone: undefined };
        const backup = TO_S3.backup!;
        assert.deepEqual(optionsOf({ backup: { ...backup, ...unset } }).backup, optionsOf({ backup }).backup);
    });

    it("pull every image from imageRegistry if it is set", () => {
        const images = steps({ ...TO_S3, imageRegistry: "mirror.example.org" }).map(({ image }) => image);
        assert.equal(images.length, 8);
        images.forEach((image) => assert.match(image, /^mirror[.]example[.]org[/][a-z0-9.]+[/]/));
    });

    it("mount either the store's credentials or the root password in a step, never both", () => {
        for (const args of [TO_S3, TO_VOLUME]) {
            const store = args === TO_S3 ? "store" : "backup";
            const seen: Record<string, string[]> = Object.fromEntries(
                steps(args).map((container) => [container.name, mountsOf(container)]),
            );
            for (const [name, mounts] of Object.entries(seen)) {
                const usesStore = name === "copy" || name === "publish";
                const usesEtcd = name === "save" || name === "verify";
                assert.deepEqual([name, mounts.includes(store)], [name, usesStore]);
                assert.deepEqual([name, mounts.includes("root-password")], [name, usesEtcd]);
                assert.deepEqual([name, mounts.includes("tls")], [name, usesEtcd]);
            }
            const volumes = podOf(args).volumes.map(({ name }: any) => name);
            Object.values(seen)
                .flat()
                .forEach((name) => assert.ok(volumes.includes(name), name));
        }
        const [secret] = podOf(TO_S3).volumes.filter(({ name }: any) => name === "store");
        assert.equal(secret.secret.secretName, "store-keys");
        const [claim] = podOf(TO_VOLUME).volumes.filter(({ name }: any) => name === "backup");
        assert.equal(claim.persistentVolumeClaim.claimName, "claim");
    });

    it("configure the store through environment variables that hold no credentials", () => {
        const of = (store: Partial<Plain<EtcdBackup>>) =>
            Object.fromEntries((storeEnvironment(store) as any[]).map(({ name, value }) => [name, value]));
        const env = (s3: Plain<EtcdBackupS3>) => of({ s3 });
        assert.deepEqual(of({ volume: "claim" }), { DESTINATION: "/backup" });
        assert.deepEqual(env(S3), {
            DESTINATION: "store:bucket/a/b",
            RCLONE_CONFIG_STORE_TYPE: "s3",
            RCLONE_CONFIG_STORE_PROVIDER: "AWS",
            RCLONE_CONFIG_STORE_REGION: "eu-central-1",
            RCLONE_CONFIG_STORE_NO_CHECK_BUCKET: "true",
            RCLONE_CONFIG_STORE_USE_MULTIPART_ETAG: "false",
        });
        assert.equal(env({ ...S3, endpoint: "https://a" }).RCLONE_CONFIG_STORE_PROVIDER, "Other");
        const hosted = env({ ...S3, endpoint: "https://a", addressing: "virtual-host", encryption: "AES256" });
        assert.equal(hosted.RCLONE_CONFIG_STORE_FORCE_PATH_STYLE, "false");
        assert.equal(hosted.RCLONE_CONFIG_STORE_SERVER_SIDE_ENCRYPTION, "AES256");
        assert.deepEqual(of({ azure: { container: "backups", account: "acme", secret: "keys", prefix: "a/b" } }), {
            DESTINATION: "store:backups/a/b",
            RCLONE_CONFIG_STORE_TYPE: "azureblob",
            RCLONE_CONFIG_STORE_ACCOUNT: "acme",
            RCLONE_CONFIG_STORE_NO_CHECK_CONTAINER: "true",
        });
    });

    it("merge the retention settings with the defaults, and accept numbers as strings", () => {
        const { backup } = TO_S3;
        const keepOf = (keep: any) => optionsOf(normalized({ backup: { ...backup!, keep } })).backup!.keep;
        assert.deepEqual(keepOf(undefined), { last: 6, hourly: 24, daily: 7, weekly: 4 });
        assert.deepEqual(keepOf({ last: "2", weekly: 0 }), { last: 2, hourly: 24, daily: 7, weekly: 0 });
        const publish = steps(TO_S3)
            .at(-1)!
            .env.filter(({ name }: any) => name.startsWith("KEEP_"));
        assert.equal(publish.length, 4);
    });

    it("do not affect the members' pod template", () => {
        const template = (args: EtcdClusterArgs) =>
            JSON.stringify(podTemplate(optionsOf(args), scriptsFor("member"), "token"));
        assert.equal(template(TO_S3), template({}));
        assert.ok(Object.keys(scriptsFor("member")).every((file) => !file.includes("backup")));
        assert.ok(Object.keys(scriptsFor("job")).includes("backup/gate.sh"));
        assert.notEqual(hashOf(scriptsFor("member")), hashOf(scriptsFor("job")));
    });

    it("are admitted by the NetworkPolicy and selected by no Service", () => {
        const rules = (args: EtcdClusterArgs) => (networkPolicy(optionsOf(args)) as any).spec.ingress;
        assert.deepEqual(rules({}), rules(TO_S3), "a stack without backups restores files");
        const { labels } = cronJob(TO_S3).spec.jobTemplate.spec.template.metadata;
        const expected = { "k8s-app": "infra-etcd-cluster", app: "etcd-backup" };
        assert.deepEqual({ ...labels, ...expected }, labels);
        assert.deepEqual(rules(TO_S3)[2], {
            from: [{ podSelector: { matchLabels: expected } }],
            ports: [2379, 2381].map((port) => ({ protocol: "TCP", port })),
        });
        assert.notEqual(labels.app, "etcd");
    });

    it("report every invalid setting without showing credentials", () => {
        const s3 = { bucket: "B", secretAccessKey: "topsecret" } as any;
        const backup = { schedule: "hourly", s3, keep: { last: 0 } };
        assert.throws(
            () => validated({ backup }),
            (error: Error) => {
                const keys = [...error.message.matchAll(/^ {2}(\S+) is /gm)].map(([, key]) => key);
                const expected = ["schedule", "s3.secretAccessKey", "s3.bucket", "keep.last", "s3.region"];
                assert.deepEqual(
                    keys,
                    expected.map((key) => `backup.${key}`),
                );
                assert.doesNotMatch(error.message, /topsecret/);
                return true;
            },
        );
    });

    it("need a cluster name short enough for the Job names", () => {
        const problems = (length: number) => problemsOf({ ...TO_VOLUME, name: "x".repeat(length) });
        assert.deepEqual(problems(45), []);
        assert.deepEqual(
            problems(46).map(({ key }) => key),
            ["name"],
        );
        assert.deepEqual(problemsOf({ name: "x".repeat(52) }), []);
    });

    it("have a longest interval that follows from their schedule", () => {
        const hours = (schedule: string) => longestInterval(schedule) / 3600;
        assert.equal(longestInterval("*/15 * * * *"), 900);
        assert.equal(longestInterval("5,10 * * * *"), 55 * 60);
        assert.deepEqual(["@hourly", "@daily", "@weekly", "0 3 * * *"].map(hours), [1, 24, 168, 24]);
        assert.equal(hours("@monthly"), 31 * 24);
        assert.equal(hours("0 9-17 * * MON-FRI"), 64, "from Friday evening to Monday");
        assert.equal(hours("0 0 1,15 * 1"), 7 * 24, "day of month and day of week both match");
        assert.equal(hours("0 0 */2 * 1"), 2 * 24, "a wildcard with a step is no wildcard");
        assert.equal(hours("0 0 1,* * 1"), 7 * 24, "a list with a wildcard is one");
        assert.equal(hours("0 0 1 1 *"), 366 * 24);
        assert.equal(hours("0 0 29 2 *"), (4 * 365 + 1) * 24);
    });
});

describe("the backup before a change", () => {
    const jobs = (args: EtcdClusterArgs) => {
        const options = optionsOf({ ...TO_S3, ...args });
        const parts = [options, "token"] as const;
        return { backup: beforeChangeJob(...parts) as any, gate: backupGate(...parts) as any };
    };

    it("is a suspended Job that is replaced for each change that may need it", () => {
        const { backup, gate } = jobs({});
        assert.equal(backup.spec.suspend, true);
        assert.deepEqual(backup.metadata.annotations, {
            "pulumi.com/skipAwait": "true",
            "pulumi.com/deletionPropagationPolicy": "background",
            "pulumi.com/patchForce": "true",
        });
        // A Job with a new spec is replaced, and so runs again.
        const specs = [{}, { replicas: 5 }, { version: "3.5.37" }].map((args) =>
            JSON.stringify(jobs(args).backup.spec),
        );
        assert.equal(new Set(specs).size, 3);
        const same = JSON.stringify(jobs({ resources: { requests: { cpu: "1" } } }).gate.spec);
        assert.equal(same, JSON.stringify(gate.spec), "an unrelated setting changed the gate");
    });

    it("is started by a gate that mounts no Secret and may patch only that Job and the survey", () => {
        const { gate } = jobs({});
        const { containers, volumes, serviceAccountName } = gate.spec.template.spec;
        assert.ok(volumes.every(({ secret }: any) => secret === undefined));
        assert.deepEqual(
            containers.map(({ name }: any) => name),
            ["gate"],
        );
        const { rules } = backupAccess(optionsOf(TO_S3)).role as any;
        assert.equal(serviceAccountName, "infra-etcd-cluster-backup");
        const named = (all: any[]) =>
            all.filter(({ resources }) => resources[0] !== "events").map(({ resourceNames }) => resourceNames.length);
        assert.deepEqual(named(rules), [1, 1, 1, 2]);
        const verbs = (kind: string) => rules.find(({ resources }: any) => resources[0] === kind)?.verbs;
        assert.deepEqual(verbs("jobs"), ["get", "patch"]);
        assert.deepEqual(verbs("statefulsets"), ["get"]);
        const off = optionsOf({ backup: { ...TO_S3.backup!, beforeChange: "off" } });
        assert.deepEqual(named((backupAccess(off).role as any).rules), [1, 1, 1, 1]);
    });
});
