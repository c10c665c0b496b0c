// The CronJob that makes backups: what it may see, and that no member sees anything of it.
import assert from "assert";

import type { EtcdClusterArgs } from "../../../components";
import { backupAccess } from "../../../components/etcd-cluster/shared/rbac";
import type { EtcdBackup, EtcdBackupS3 } from "../../../components/etcd-cluster/args";
import { backupCronJob } from "../../../components/etcd-cluster/backup/cron-job";
import { storeEnvironment } from "../../../components/etcd-cluster/backup/store";
import { backupGate, beforeChangeJob } from "../../../components/etcd-cluster/backup/gate";
import { restoreAccess } from "../../../components/etcd-cluster/shared/rbac";
import { networkPolicy } from "../../../components/etcd-cluster/members/network-policy";
import { restore } from "../../../components/etcd-cluster/backup/restore";
import { hashOf, scriptsFor } from "../../../components/etcd-cluster/shared/scripts";
import { podTemplate } from "../../../components/etcd-cluster/members/stateful-set";
import { resolve } from "../../../components/etcd-cluster/config/options";
import { longestPause } from "../../../components/etcd-cluster/config/validation/cron";
import { problemsOf, validated } from "../../../components/etcd-cluster/config/validation/validate";

/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
const S3 = { bucket: "bucket", secret: "store-keys", region: "eu-central-1", prefix: "a/b" };
const INTO_S3: EtcdClusterArgs = { backup: { schedule: "0 * * * *", s3: S3 } };
const ONTO_VOLUME: EtcdClusterArgs = { backup: { schedule: "0 * * * *", volume: "claim" } };

/** The CronJob of these arguments, as plain objects. */
const cronJob = (args: EtcdClusterArgs) => {
    const options = resolve(args);
    return backupCronJob(options, options.backup!, scriptsFor("backup"), "token") as any;
};
const podOf = (args: EtcdClusterArgs) => cronJob(args).spec.jobTemplate.spec.template.spec;
const steps = (args: EtcdClusterArgs) => [...podOf(args).initContainers, ...podOf(args).containers] as any[];
const mountsOf = (container: any) => container.volumeMounts.map(({ name }: any) => name) as string[];

describe("the Job that brings a backup back", () => {
    const args: EtcdClusterArgs = { ...INTO_S3, recoverFrom: 2, recoverSnapshot: "backup:latest" };
    const options = resolve(args);
    const job = restore(options, options.backup!, scriptsFor("backup"), "token", {
        wanted: "latest",
        request: "2 word file",
    }) as any;
    const { spec } = job.spec.template;

    it("has the keys of the store in one container, and the right to reach a member in the other; neither has etcd's password", () => {
        const [fetch, place] = spec.containers;
        assert.deepEqual([fetch.name, place.name], ["fetch", "place"]);
        assert.equal(spec.automountServiceAccountToken, false);
        assert.deepEqual([mountsOf(fetch).includes("store"), mountsOf(fetch).includes("account")], [true, false]);
        assert.deepEqual([mountsOf(place).includes("store"), mountsOf(place).includes("account")], [false, true]);
        assert.ok(!JSON.stringify(spec.volumes).includes("root-password"));
    });

    it("may run programs in the one member that is named, delete its pod and enlarge its volume, and nothing else", () => {
        const { rules } = restoreAccess(options, 2).role as any;
        const own = rules.filter(
            ({ resources, verbs }: any) =>
                resources.includes("pods/exec") || verbs.includes("delete") || verbs.includes("patch"),
        );
        assert.deepEqual(
            own.map(({ resources, resourceNames }: any) => [...resources, ...resourceNames]),
            [
                ["pods/exec", "infra-etcd-cluster-2"],
                ["pods", "infra-etcd-cluster-2"],
                ["persistentvolumeclaims", "datadir-infra-etcd-cluster-2"],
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

describe("the backups", () => {
    it("keep no other back, end by themselves, and are left out when they are late", () => {
        const { schedule, timeZone, concurrencyPolicy, startingDeadlineSeconds, jobTemplate } = cronJob(INTO_S3).spec;
        assert.deepEqual([schedule, timeZone, concurrencyPolicy], ["0 * * * *", "Etc/UTC", "Allow"]);
        assert.equal(startingDeadlineSeconds, 600);
        const { backoffLimit, activeDeadlineSeconds, template } = jobTemplate.spec;
        assert.deepEqual([backoffLimit, activeDeadlineSeconds, template.spec.restartPolicy], [2, 3600, "Never"]);
    });

    it("run their steps in this order, and confined", () => {
        assert.deepEqual(
            steps(INTO_S3).map(({ name, image }) => [name, image.replace(/:.*/, "")]),
            [
                ["toolbox", "docker.io/library/busybox"],
                ["kubectl", "registry.k8s.io/kubectl"],
                ["save", "gcr.io/etcd-development/etcd"],
                ["copy", "docker.io/rclone/rclone"],
                ["verify", "gcr.io/etcd-development/etcd"],
                ["publish", "docker.io/rclone/rclone"],
            ],
        );
        const { serviceAccountName, securityContext } = podOf(INTO_S3);
        assert.equal(serviceAccountName, "infra-etcd-cluster-backup");
        assert.equal(securityContext.runAsNonRoot, true);
        steps(INTO_S3).forEach((container) => {
            assert.equal(container.securityContext.readOnlyRootFilesystem, true, container.name);
            assert.deepEqual(container.securityContext.capabilities, { drop: ["ALL"] });
        });
    });

    it("have their defaults also where undefined is given", () => {
        const unset = { image: undefined, beforeChange: undefined, timeZone: undefined };
        const backup = INTO_S3.backup!;
        assert.deepEqual(resolve({ backup: { ...backup, ...unset } }).backup, resolve({ backup }).backup);
    });

    it("take all their images from the mirror, where there is one", () => {
        const images = steps({ ...INTO_S3, imageRegistry: "mirror.example.org" }).map(({ image }) => image);
        assert.equal(images.length, 6);
        images.forEach((image) => assert.match(image, /^mirror[.]example[.]org[/][a-z0-9.]+[/]/));
    });

    it("show the keys of the store to those who speak to it, and the password of etcd to the others", () => {
        for (const args of [INTO_S3, ONTO_VOLUME]) {
            const store = args === INTO_S3 ? "store" : "backup";
            const seen: Record<string, string[]> = Object.fromEntries(
                steps(args).map((container) => [container.name, mountsOf(container)]),
            );
            for (const [name, mounts] of Object.entries(seen)) {
                const speaks = name === "copy" || name === "publish";
                const saves = name === "save" || name === "verify";
                assert.deepEqual([name, mounts.includes(store)], [name, speaks]);
                assert.deepEqual([name, mounts.includes("root-password")], [name, saves]);
                assert.deepEqual([name, mounts.includes("tls")], [name, saves]);
            }
            const there = podOf(args).volumes.map(({ name }: any) => name);
            Object.values(seen)
                .flat()
                .forEach((name) => assert.ok(there.includes(name), name));
        }
        const [secret] = podOf(INTO_S3).volumes.filter(({ name }: any) => name === "store");
        assert.equal(secret.secret.secretName, "store-keys");
        const [claim] = podOf(ONTO_VOLUME).volumes.filter(({ name }: any) => name === "backup");
        assert.equal(claim.persistentVolumeClaim.claimName, "claim");
    });

    it("find their store by the environment, in which there is no key", () => {
        const of = (store: Partial<EtcdBackup>) =>
            Object.fromEntries((storeEnvironment(store) as any[]).map(({ name, value }) => [name, value]));
        const env = (s3: EtcdBackupS3) => of({ s3 });
        assert.deepEqual(of({ volume: "claim" }), { DESTINATION: "/backup" });
        assert.deepEqual(env(S3), {
            DESTINATION: "store:bucket/a/b",
            RCLONE_CONFIG_STORE_TYPE: "s3",
            RCLONE_CONFIG_STORE_PROVIDER: "AWS",
            RCLONE_CONFIG_STORE_REGION: "eu-central-1",
            RCLONE_CONFIG_STORE_NO_CHECK_BUCKET: "true",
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

    it("keep what was set, also as pulumi config has it, and the rest by default", () => {
        const { backup } = INTO_S3;
        const keepOf = (keep: any) => resolve({ backup: { ...backup!, keep } }).backup!.keep;
        assert.deepEqual(keepOf(undefined), { last: 6, hourly: 24, daily: 7, weekly: 4 });
        assert.deepEqual(keepOf({ last: "2", weekly: 0 }), { last: 2, hourly: 24, daily: 7, weekly: 0 });
        const publish = steps(INTO_S3)
            .at(-1)!
            .env.filter(({ name }: any) => name.startsWith("KEEP_"));
        assert.equal(publish.length, 4);
    });

    it("change nothing of a member, not by being there and not by their scripts", () => {
        const template = (args: EtcdClusterArgs) =>
            JSON.stringify(podTemplate(resolve(args), scriptsFor("member"), "token"));
        assert.equal(template(INTO_S3), template({}));
        assert.ok(Object.keys(scriptsFor("member")).every((file) => !file.includes("backup")));
        assert.ok(Object.keys(scriptsFor("backup")).includes("backup/save.sh"));
        assert.notEqual(hashOf(scriptsFor("member")), hashOf(scriptsFor("backup")));
    });

    it("are let in to members where there are any, and are no target of a Service", () => {
        const rules = (args: EtcdClusterArgs) => (networkPolicy(resolve(args)) as any).spec.ingress;
        assert.equal(rules(INTO_S3).length, rules({}).length + 1);
        const { labels } = cronJob(INTO_S3).spec.jobTemplate.spec.template.metadata;
        const wanted = { "k8s-app": "infra-etcd-cluster", app: "etcd-backup" };
        assert.deepEqual({ ...labels, ...wanted }, labels);
        assert.deepEqual(rules(INTO_S3)[2], {
            from: [{ podSelector: { matchLabels: wanted } }],
            ports: [2379, 2381].map((port) => ({ protocol: "TCP", port })),
        });
        assert.notEqual(labels.app, "etcd");
    });

    it("are refused with all that is wrong, and no key of a store is shown", () => {
        const s3 = { bucket: "B", secretAccessKey: "topsecret" } as any;
        const backup = { schedule: "hourly", s3, keep: { last: 0 } };
        assert.throws(
            () => validated({ backup }),
            (error: Error) => {
                const keys = [...error.message.matchAll(/^ {2}(\S+) is /gm)].map(([, key]) => key);
                const wanted = ["schedule", "s3.secretAccessKey", "s3.bucket", "s3.secret", "keep.last", "s3.region"];
                assert.deepEqual(
                    keys,
                    wanted.map((key) => `backup.${key}`),
                );
                assert.doesNotMatch(error.message, /topsecret/);
                return true;
            },
        );
    });

    it("need a name that leaves room for those of Jobs", () => {
        const problems = (length: number) => problemsOf({ ...ONTO_VOLUME, name: "x".repeat(length) });
        assert.deepEqual(problems(45), []);
        assert.deepEqual(
            problems(46).map(({ key }) => key),
            ["name"],
        );
        assert.deepEqual(problemsOf({ name: "x".repeat(52) }), []);
    });

    it("may pause as long as their schedule says", () => {
        const hours = (schedule: string) => longestPause(schedule) / 3600;
        assert.equal(longestPause("*/15 * * * *"), 900);
        assert.equal(longestPause("5,10 * * * *"), 55 * 60);
        assert.deepEqual(["@hourly", "@daily", "@weekly", "0 3 * * *"].map(hours), [1, 24, 168, 24]);
        assert.equal(hours("@monthly"), 31 * 24);
        assert.equal(hours("0 9-17 * * MON-FRI"), 64, "from Friday evening to Monday");
        assert.equal(hours("0 0 1,15 * 1"), 7 * 24, "on either kind of day");
        assert.equal(hours("0 0 1 1 *"), 366 * 24);
        assert.equal(hours("0 0 29 2 *"), (4 * 365 + 1) * 24);
    });
});

describe("the backup before a change", () => {
    const jobs = (args: EtcdClusterArgs) => {
        const options = resolve({ ...INTO_S3, ...args });
        const parts = [options, options.backup!, scriptsFor("backup"), "token"] as const;
        return { backup: beforeChangeJob(...parts) as any, gate: backupGate(...parts) as any };
    };

    it("is a Job that waits, and another one for each change that may want it", () => {
        const { backup, gate } = jobs({});
        assert.equal(backup.spec.suspend, true);
        assert.equal(backup.metadata.annotations["pulumi.com/waitFor"], "jsonpath={.metadata.uid}");
        // Whatever is replaced runs anew.
        const specs = [{}, { replicas: 5 }, { version: "3.5.33" }].map((args) =>
            JSON.stringify(jobs(args).backup.spec),
        );
        assert.equal(new Set(specs).size, 3);
        const same = JSON.stringify(jobs({ resources: { requests: { cpu: "1" } } }).gate.spec);
        assert.equal(same, JSON.stringify(gate.spec), "a setting that touches neither");
    });

    it("is decided by a pod that knows no secret, and may resume that one Job", () => {
        const { gate } = jobs({});
        const { containers, volumes, serviceAccountName } = gate.spec.template.spec;
        assert.ok(volumes.every(({ secret }: any) => secret === undefined));
        assert.deepEqual(
            containers.map(({ name }: any) => name),
            ["gate"],
        );
        const { rules } = backupAccess(resolve(INTO_S3)).role as any;
        assert.equal(serviceAccountName, "infra-etcd-cluster-backup");
        const named = rules.filter(({ resources }: any) => resources[0] !== "events");
        named.forEach(({ resourceNames }: any) => assert.equal(resourceNames.length, 1));
        const verbs = (kind: string) => rules.find(({ resources }: any) => resources[0] === kind)?.verbs;
        assert.deepEqual(verbs("jobs"), ["get", "patch"]);
        assert.deepEqual(verbs("statefulsets"), ["get"]);
        const off = resolve({ backup: { ...INTO_S3.backup!, beforeChange: "off" } });
        assert.equal((backupAccess(off).role as any).rules.length, rules.length - 1);
    });
});
