// `etcd-cluster backup list`, against a kubectl that answers from a script.
import assert from "node:assert/strict";

import { readListing } from "../../../cli/backups/listing";
import { backupTable } from "../../../cli/backups/table";
import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { findBackup } from "../../../cli/features/restore/restore";
import { parseListing } from "../../../components/etcd-cluster/for-cli";
import type { Outcome } from "../../../tools/support/run";
import { OWN_VERSION, view } from "../../support/unit/cli-view";

const UID = "0b2c0000-0000-4000-8000-000000000000";
const stem = (day: number, revision: number) => `202611${day}T030405Z-${revision}-${UID}`;
const line = (name: string, manifest: object | string, directory = "db/c1d") =>
    `backup ${directory}/${name} ${typeof manifest === "string" ? manifest : JSON.stringify(manifest)}\n`;
const tableOf = (log: string) => backupTable(parseListing(log).backups);
const rowsOf = (log: string) =>
    tableOf(log)
        .trimEnd()
        .split("\n")
        .map((row) => row.replace(/ +/g, " "));

describe("the table of backups", () => {
    const OLD = { size: 1_500_000, etcdVersion: "3.5.35" };
    const NEW = { size: 9e6, storedSize: 2e6, etcdVersion: "3.6.16", namespace: "infra", stack: "etcd/prod" };

    const HEADER = "TIME DB-SIZE ETCD SOURCE";

    it("is sorted by time, shows each origin, and ends with the source for a restore", () => {
        const encrypted = line(stem(28, 5), { ...NEW, keyFingerprint: "ab12" });
        assert.deepEqual(rowsOf(`a log line\n${encrypted}${line(stem(27, 900), OLD, "other/e2")}`), [
            "Cluster other, ID e2, namespace unknown, stack unknown:",
            HEADER,
            `2026-11-27T03:04:05Z 1.5MB 3.5.35 backup:${stem(27, 900)}`,
            "",
            "Cluster db, ID c1d, namespace infra, stack etcd/prod, key ab12:",
            HEADER,
            `2026-11-28T03:04:05Z 9.0MB 3.6.16 backup:${stem(28, 5)}`,
        ]);
    });

    it("fits 120 columns with the largest database and revision", () => {
        const manifest = { ...NEW, size: 8 * 2 ** 30, keyFingerprint: "f".repeat(16) };
        const lines = tableOf(line(stem(27, 1.8e15), manifest, `etcd-cluster/${"c".repeat(16)}`)).split("\n");
        assert.ok(Math.max(...lines.map(({ length }) => length)) <= 120);
    });

    it("shows a small backup in kB, so that it does not look empty", () => {
        assert.match(rowsOf(line(stem(27, 1), { size: 28_704 }))[2]!, /Z 29kB /);
    });

    it("lists a backup whose manifest is invalid or has the wrong types", () => {
        const wrong = { size: "big", storedSize: -1, etcdVersion: 3, namespace: {}, stack: ["a"] };
        for (const manifest of ["", "{", "null", "[1]", "7", wrong]) {
            assert.deepEqual(rowsOf(line(stem(27, 1), manifest)), [
                "Cluster db, ID c1d, namespace unknown, stack unknown:",
                HEADER,
                `2026-11-27T03:04:05Z unknown unknown backup:${stem(27, 1)}`,
            ]);
        }
    });

    it("shows no control characters, added lines or endless values from the store", () => {
        const manifest = { etcdVersion: "x".repeat(5000), namespace: "a\nb c", stack: "\u001b[2J\u202e\u2028" };
        assert.deepEqual(rowsOf(line(stem(27, 1), manifest, "d\u0007b/c1d")), [
            "Cluster d?b, ID c1d, namespace a?b?c, stack ?[2J??:",
            HEADER,
            `2026-11-27T03:04:05Z unknown ${"x".repeat(100)}... backup:${stem(27, 1)}`,
        ]);
        assert.equal(parseListing(line(stem(27, 1), `{}\r${line(stem(28, 2), "{}")}`)).backups.length, 1);
    });
});

describe("the Job that lists the backups", () => {
    const TEMPLATE = {
        metadata: { labels: { app: "etcd-backup" } },
        template: {
            metadata: { labels: { app: "etcd-backup" }, annotations: OWN_VERSION },
            spec: { restartPolicy: "Never" },
        },
    };
    const labels = { app: "etcd-backup", "job-name": "db-backup-list", "batch.kubernetes.io/controller-uid": "1" };
    const JOB = {
        metadata: TEMPLATE.metadata,
        spec: { template: { ...TEMPLATE.template, metadata: { labels, annotations: OWN_VERSION } } },
    };
    const ok = (output: object | string = ""): Outcome => ({
        status: 0,
        stdout: typeof output === "string" ? output : JSON.stringify(output),
        stderr: "",
    });
    const error = (stderr: string): Outcome => ({ status: 1, stdout: "", stderr });
    const pod = (phase: string, status: object = {}) =>
        ok({ items: [{ metadata: { name: "the-pod" }, status: { phase, ...status } }] });
    const container = (state: object) => ({ containerStatuses: [{ name: "list-backups", state }] });
    const NONE = ok({ items: [] });

    /** `answers` are by the start of the command; the last one repeats. Asserts that a created Job is deleted last. */
    async function run(answers: Record<string, (Outcome | (() => Outcome))[]>, limit = 30_000, statefulSet = "db") {
        const script = {
            ...{ "get job": [ok(JOB)], create: [ok()], "get pods": [pod("Succeeded")] },
            ...{ "get events": [NONE], logs: [ok(line(stem(27, 1), {}))], delete: [ok()], ...answers },
        };
        const calls: string[] = [];
        let job: { metadata: { name: string }; spec: object } | undefined;
        const run: Kubectl["run"] = async (args, { input } = {}) => {
            job = input ? JSON.parse(input) : job;
            const call = args.join(" ");
            calls.push(call);
            const [, queue] = Object.entries<(Outcome | (() => Outcome))[]>(script).find(([key]) =>
                call.startsWith(key),
            )!;
            const answer = queue.length > 1 ? queue.shift()! : queue[0]!;
            return typeof answer === "function" ? answer() : answer;
        };
        const cluster = new Cluster(statefulSet, "infra", { run } as Kubectl);
        const { write } = process.stderr;
        let said = "";
        process.stderr.write = (text) => Boolean((said += text));
        const result = await readListing(cluster, { BASES: "all" }, { start: limit, finish: limit * 2, poll: 1 })
            .then(({ backups }) => backups[0]!.name)
            .catch((failure: Error) => `error: ${failure.message}`)
            .finally(() => (process.stderr.write = write));
        if (job) {
            assert.equal(calls.at(-1), `delete job ${job.metadata.name} --ignore-not-found --wait=false`);
        }
        return { result, said, calls, job: job! };
    }

    it("runs a copy of the suspended Job, survives an API server outage, and returns the backups", async () => {
        const pods = [NONE, pod("Pending"), error("connection refused"), pod("Running"), pod("Succeeded")];
        const { result, calls, job } = await run({ "get pods": pods });
        assert.equal(result, stem(27, 1));
        assert.match(calls[0]!, /^get job db-backup-list /);
        assert.equal(calls.at(-2), "logs the-pod --container list-backups");
        const limits = { backoffLimit: 0, activeDeadlineSeconds: 120, ttlSecondsAfterFinished: 300 };
        assert.deepEqual(job.spec, { ...limits, template: TEMPLATE.template });
    });

    it("has a name that fits a label with the longest cluster name", async () => {
        assert.ok((await run({}, 30_000, "x".repeat(45))).job.metadata.name.length <= 63);
    });

    it("is not created without a template", async () => {
        const { result, job } = await run({ "get job": [ok()] });
        assert.match(result, /^error: Job db-backup-list does not exist\. Set backup .* run pulumi up/);
        assert.equal(job, undefined);
    });

    it("reports why its pod failed, without control characters", async () => {
        const failure = async (status: object) => (await run({ "get pods": [pod("Failed", status)] })).result;
        const prefix = "error: cannot list the backups: ";
        const message = "store: cannot read store:b: \u001b[2JAccessDenied\n";
        assert.equal(
            await failure(container({ terminated: { exitCode: 1, message } })),
            `${prefix}store: cannot read store:b: ?[2JAccessDenied`,
        );
        const killed = container({ terminated: { exitCode: 137, reason: "OOMKilled" } });
        assert.equal(await failure(killed), `${prefix}container list-backups exited with code 137 (OOMKilled)`);
        assert.equal(
            await failure({ ...killed, message: "The node was low on disk" }),
            `${prefix}The node was low on disk`,
        );
    });

    it("gives up on a pod that does not start, and reports the cause", async () => {
        const cause = { reason: "Why", message: "the cause" };
        const events = [ok({ items: [{ ...cause, lastTimestamp: "2026-01-02" }, { lastTimestamp: "2026-01-01" }] })];
        const cases: [Parameters<typeof run>[0], RegExp?][] = [
            [{ "get pods": [pod("Pending", container({ waiting: cause }))] }],
            [{ "get pods": [pod("Pending", { conditions: [{ type: "PodScheduled", ...cause }] })] }],
            [{ "get pods": [pod("Pending")], "get events": events }, /involvedObject.name=the-pod,type=Warning/],
            [{ "get pods": [NONE], "get events": events }, /involvedObject.name=db-list-\w+,type=Warning/],
        ];
        for (const [answers, selector] of cases) {
            const { result, calls } = await run(answers, 10);
            assert.match(result, /^error: the pod of Job db-list-\w+ did not start within 0 s: Why: the cause$/);
            assert.match(calls.at(-2)!, selector ?? /^get pods/);
        }
    });

    it("shows an obstacle once while it waits", async () => {
        const stuck = pod("Pending", container({ waiting: { reason: "ErrImagePull", message: "timeout" } }));
        const { result, said } = await run({ "get pods": [stuck, stuck, pod("Succeeded")] });
        assert.deepEqual([result, said.match(/waiting: .*/g)], [stem(27, 1), ["waiting: ErrImagePull: timeout"]]);
    });

    it("gives up on a pod that does not finish or is deleted", async () => {
        assert.match((await run({ "get pods": [pod("Running")] }, 5)).result, /did not finish within 0 s$/);
        assert.match((await run({ "get pods": [pod("Running"), NONE] })).result, /was deleted before it finished$/);
    });

    it("reports a refused call at once", async () => {
        const refused = [error("Error from server (Forbidden): no")];
        assert.match((await run({ create: refused })).result, /^error: cannot create Job .*\(Forbidden\): no$/);
        assert.match((await run({ "get pods": refused })).result, /^error: cannot list pods: .*\(Forbidden\): no$/);
        assert.match((await run({ logs: refused })).result, /^error: cannot read the log .*\(Forbidden\): no$/);
        const { result, said } = await run({ delete: refused });
        assert.equal(result, stem(27, 1));
        assert.match(said, /^warning: cannot delete Job /m);
    });

    it("is deleted after Ctrl-C", async () => {
        const before = process.listeners("SIGINT");
        const interrupt = () => {
            process
                .listeners("SIGINT")
                .filter((each) => !before.includes(each))
                .forEach((each) => each("SIGINT"));
            return pod("Running");
        };
        assert.equal((await run({ "get pods": [interrupt] })).result, "error: interrupted");
        assert.deepEqual(process.listeners("SIGINT"), before);
    });
});

describe("the backup to restore", () => {
    /** Returns the variables that the Job got, and the backup's name or the refusal. */
    async function find(selector: string, log: string): Promise<[string, string]> {
        const template = {
            metadata: { annotations: OWN_VERSION },
            spec: { containers: [{ name: "list-backups", env: [] }] },
        };
        const pods = { items: [{ metadata: { name: "pod" }, status: { phase: "Succeeded" } }] };
        let env: { value: string }[] = [];
        const run: Kubectl["run"] = async ([verb, kind], { input } = {}) => {
            env = input ? JSON.parse(input).spec.template.spec.containers[0].env : env;
            const object = kind === "job" ? { spec: { template } } : pods;
            return { status: 0, stdout: verb === "logs" ? log : JSON.stringify(object), stderr: "" };
        };
        const cluster = new Cluster("db", "infra", { run } as Kubectl);
        const reading = view([], { cluster, state: { formed: "c1", "previous-cluster-ids": "b2 a3" } });
        const answer = await findBackup(reading, selector).then(({ name }) => name, String);
        return [env.map(({ value }) => value).join(), answer];
    }
    const name = stem(27, 1);

    it("is the one that the pod chooses for a time in any zone, or for a file's name", async () => {
        assert.deepEqual(await find("2026-11-27T05:00+01:00", line(name, {})), ["20261127T040000Z,c1,b2 a3", name]);
        assert.deepEqual(await find(`${name}.db.gz`, line(name, {})), [`${name},c1,b2 a3`, name]);
    });

    it("is never guessed", async () => {
        assert.match((await find("latest", "")).join(), /no backup of this cluster ID/);
        assert.match((await find("latest", `ambiguous ${name}`)).join(), /ambiguous: 20261127T030405Z-1-/);
        assert.match((await find("2026-11-27T03:00", "")).join(), /^,.*a time with its zone/);
    });
});
