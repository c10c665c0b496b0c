// `etcd-cluster backup list`, against a kubectl that answers from a script.
import assert from "node:assert/strict";
import { spawn } from "child_process";

import type { ListedBackup } from "../../../backup-restore/contract";
import { all, query, resolvePoint } from "../../../cli/backups/archiver";
import { startReader } from "../../../cli/backups/reader";
import { backupTable } from "../../../cli/backups/table";
import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import { listBackups } from "../../../cli/features/backup/list";
import type { Outcome } from "../../../tools/support/run";
import { OWN_VERSION, view } from "../../support/unit/cli-view";

const UID = "0b2c0000-0000-4000-8000-000000000000";
const stem = (day: number, revision: number) => `202611${day}T030405Z-${revision}-${UID}`;
function listed(name: string, manifest?: object, directory = "db/c1d", isOwn = true): ListedBackup {
    const [cluster = "", clusterId = ""] = directory.split("/");
    const [time = "", revision = ""] = name.split("-");
    return { cluster, clusterId, name, time, revision, isOwn, manifest };
}
const rowsOf = (...backups: ListedBackup[]) =>
    backupTable(backups)
        .trimEnd()
        .split("\n")
        .map((row) => row.replace(/ +/g, " "));

describe("the table of backups", () => {
    const OLD = { size: 1_500_000, etcdVersion: "3.5.35" };
    const NEW = { size: 9e6, storedSize: 2e6, etcdVersion: "3.6.16", namespace: "infra", stack: "etcd/prod" };

    const HEADER = "TIME DB-SIZE ETCD SOURCE";

    it("shows each origin, and ends with the source for a restore", () => {
        const encrypted = listed(stem(28, 5), { ...NEW, keyFingerprint: "ab12" });
        assert.deepEqual(rowsOf(listed(stem(27, 900), OLD, "other/e2"), encrypted), [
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
        const lines = backupTable([listed(stem(27, 1.8e15), manifest, `etcd-cluster/${"c".repeat(16)}`)]).split("\n");
        assert.ok(Math.max(...lines.map(({ length }) => length)) <= 120);
    });

    it("shows a small backup in kB, so that it does not look empty", () => {
        assert.match(rowsOf(listed(stem(27, 1), { size: 28_704 }))[2]!, /Z 29kB /);
    });

    it("lists a backup whose manifest is invalid or has the wrong types", () => {
        const wrong = { size: "big", storedSize: -1, etcdVersion: 3, namespace: {}, stack: ["a"] };
        for (const manifest of [undefined, wrong]) {
            assert.deepEqual(rowsOf(listed(stem(27, 1), manifest)), [
                "Cluster db, ID c1d, namespace unknown, stack unknown:",
                HEADER,
                `2026-11-27T03:04:05Z unknown unknown backup:${stem(27, 1)}`,
            ]);
        }
    });

    it("shows no control characters, added lines or endless values from the store", () => {
        const manifest = { etcdVersion: "x".repeat(5000), namespace: "a\nb c", stack: "\u001b[2J\u202e\u2028" };
        assert.deepEqual(rowsOf(listed(stem(27, 1), manifest, "d\u0007b/c1d")), [
            "Cluster d?b, ID c1d, namespace a?b?c, stack ?[2J??:",
            HEADER,
            `2026-11-27T03:04:05Z unknown ${"x".repeat(100)}... backup:${stem(27, 1)}`,
        ]);
    });

    it("points out a safety backup", () => {
        const rows = rowsOf(
            listed(stem(27, 1), { reason: "schedule" }),
            listed(stem(28, 1), { reason: "before a rollback to b@c1" }),
        );
        assert.deepEqual(rows.join().match(/[\w:-]+ is a safety backup/g), ["2026-11-28T03:04:05Z is a safety backup"]);
    });
});

describe("the Job that reads the store", () => {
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
    const RUNNING = pod("Running", container({ running: {} }));
    const NONE = ok({ items: [] });

    /** `answers` are by the start of the command; the last one repeats. Asserts that a created Job is deleted last. */
    async function run(answers: Record<string, (Outcome | (() => Outcome))[]>, limit = 30_000, statefulSet = "db") {
        const script = {
            ...{ "get job": [ok(JOB)], create: [ok()], "get pods": [RUNNING] },
            ...{ "get events": [NONE], delete: [ok()], ...answers },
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
        const result = await startReader(cluster, { start: limit, poll: 1 })
            .then((reader) => reader.stop().then(() => reader.pod))
            .catch((failure: Error) => `error: ${failure.message}`)
            .finally(() => (process.stderr.write = write));
        if (job) {
            assert.equal(calls.at(-1), `delete job ${job.metadata.name} --ignore-not-found --wait=false`);
        }
        return { result, said, calls, job: job! };
    }

    it("runs a copy of the suspended Job, survives an API server outage, and returns its pod", async () => {
        const pods = [NONE, pod("Pending"), error("connection refused"), pod("Running"), RUNNING];
        const { result, calls, job } = await run({ "get pods": pods });
        assert.equal(result, "the-pod");
        assert.match(calls[0]!, /^get job db-backup-list /);
        const limits = { backoffLimit: 0, activeDeadlineSeconds: 14_400, ttlSecondsAfterFinished: 300 };
        assert.deepEqual(job.spec, { ...limits, template: TEMPLATE.template });
    });

    it("has a name that fits a label with the longest cluster name", async () => {
        assert.ok((await run({}, 30_000, "x".repeat(45))).job.metadata.name.length <= 63);
    });

    it("is not created without a template", async () => {
        const { result, job } = await run({ "get job": [ok()] });
        assert.match(result, /^error: Job db-backup-list does not exist\. Set backup, .* run pulumi up/);
        assert.equal(job, undefined);
    });

    it("reports why its pod failed, without control characters", async () => {
        const failure = async (status: object) => (await run({ "get pods": [pod("Failed", status)] })).result;
        const prefix = "error: cannot read the store: ";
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
        const { result, said } = await run({ "get pods": [stuck, stuck, RUNNING] });
        assert.deepEqual([result, said.match(/waiting: .*/g)], ["the-pod", ["waiting: ErrImagePull: timeout"]]);
    });

    it("gives up on a pod that is deleted", async () => {
        assert.match((await run({ "get pods": [pod("Running"), NONE] })).result, /was deleted before it started$/);
    });

    it("reports a refused call at once", async () => {
        const refused = [error("Error from server (Forbidden): no")];
        assert.match((await run({ create: refused })).result, /^error: cannot create Job .*\(Forbidden\): no$/);
        assert.match((await run({ "get pods": refused })).result, /^error: cannot list pods: .*\(Forbidden\): no$/);
        const { result, said } = await run({ delete: refused });
        assert.equal(result, "the-pod");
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

describe("a query without the archiver's pod", () => {
    /** A cluster whose temporary pod runs `answer`, a shell script, for each query. `calls` has what was created, run and deleted. */
    function clusterWith(answer: (name: string) => string, objects: object[] = []) {
        const calls: string[] = [];
        const template = { spec: { template: { metadata: { annotations: OWN_VERSION } } } };
        const pod = { metadata: { name: "pod" }, status: { containerStatuses: [{ state: { running: {} } }] } };
        const run: Kubectl["run"] = async ([verb = "", kind]) => {
            calls.push(...(verb === "get" ? [] : [verb]));
            const object = kind === "job" ? template : { items: kind === "pods" ? [pod] : objects };
            return { status: 0, stdout: JSON.stringify(object), stderr: "" };
        };
        const start: Kubectl["start"] = (args, stdio) => {
            const words = args.slice(args.indexOf("--attached") + 1);
            calls.push(`${args[3]} ${words.join(" ")}`);
            return spawn("sh", ["-c", answer(words[0]!)], { stdio });
        };
        return { calls, cluster: new Cluster("db", "infra", { run, start }) };
    }
    const answering = (...results: object[]) =>
        `printf '%s\\n' ${results.map((each) => `'${JSON.stringify(each)}'`).join(" ")} end`;

    /** Returns what `work` prints and logs. */
    async function captured(work: () => Promise<unknown>): Promise<string> {
        const [out, err] = [process.stdout.write, process.stderr.write];
        let text = "";
        process.stdout.write = process.stderr.write = (chunk) => Boolean((text += chunk));
        await work()
            .catch((error: Error) => (text += `error: ${error.message}`))
            .finally(() => ([process.stdout.write, process.stderr.write] = [out, err]));
        return text;
    }

    it("asks for a time in any zone, or for a file's name, with the cluster's IDs", async () => {
        const { cluster, calls } = clusterWith(() => answering({}));
        const reading = view([], { cluster, state: { formed: "c1", "previous-cluster-ids": "b2 a3" } });
        for (const source of ["backup:2026-11-27T05:00+01:00", `backup:${stem(27, 1)}.db.gz`, "10m"]) {
            await captured(() => resolvePoint(reading, source));
        }
        const sources = ["backup:2026-11-27T04:00:00.000Z", `backup:${stem(27, 1)}`, "archive:-600000"];
        assert.deepEqual(
            calls,
            sources.flatMap((source) => ["create", `--container=list-backups resolve ${source} c1 b2 a3`, "delete"]),
        );
        assert.match(await captured(() => resolvePoint(reading, "backup:2026-11-27T03:00")), /a time with its zone/);
    });

    it("shows what the pod waits for, and deletes the Job after a failure", async () => {
        const { cluster, calls } = clusterWith(
            () => "printf '2026-11-27T03:00:00Z waiting for the store\\nerror: denied\\n' >&2; exit 1",
        );
        const text = await captured(() => all(query({ cluster, objects: [] }, "windows", [])));
        assert.match(text, /waiting for the store\nerror: denied$/);
        assert.equal(calls.at(-1), "delete");
    });

    describe("for backup list", () => {
        const BACKUPS = [
            listed(stem(26, 1), {}, "other/e2", false),
            listed(stem(27, 2), {}, "db/b2", false),
            listed(stem(28, 3), {}),
        ];
        const moment = { name: stem(28, 9), time: 0, revision: 9 };
        const WINDOWS = ["b2", "c1d"].map((clusterId) => ({
            clusterId,
            from: moment,
            to: moment,
            reason: `began-${clusterId}`,
        }));

        async function list(options: object, formed?: string, proven?: string) {
            const objects = [
                {
                    kind: "ConfigMap",
                    metadata: { name: new Cluster("db", "", {} as Kubectl).names.clusterState },
                    data: { formed },
                },
                {
                    kind: "ConfigMap",
                    metadata: { name: "db-backup" },
                    data: { proven, "proven-taken": "2026-11-28T03:04:05Z" },
                },
            ];
            const { cluster, calls } = clusterWith(
                (name) => answering(...(name === "backups" ? BACKUPS : WINDOWS)),
                objects,
            );
            const text = await captured(() => listBackups(cluster, options));
            assert.deepEqual(
                calls.filter((call) => !call.startsWith("--")),
                ["create", "delete"],
            );
            return text;
        }
        const shownIn = (text: string) => text.match(/(?<=, ID )\w+|began-\w+/g);

        it("shows this cluster's backups and windows, and counts the others", async () => {
            const text = await list({}, "c1d");
            assert.deepEqual(shownIn(text), ["c1d", "began-c1d"]);
            assert.match(text, /2 other cluster IDs: etcd-cluster backup list --all/);
        });

        it("shows all of its name in a new stack, and everything with --all", async () => {
            assert.deepEqual(shownIn(await list({})), ["b2", "c1d", "began-b2", "began-c1d"]);
            assert.deepEqual(shownIn(await list({ all: true }, "c1d")), ["e2", "b2", "c1d", "began-b2", "began-c1d"]);
        });

        it("says if the store lacks the backup that status reports", async () => {
            assert.doesNotMatch(await list({}, "c1d", `store:b/db/c1d/${stem(28, 3)}.db`), /warning/);
            assert.match(
                await list({}, "c1d", `store:old/db/c1d/${stem(28, 4)}.db`),
                /store:old.* is not in this store/,
            );
        });
    });
});
