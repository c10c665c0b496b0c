// What the commands do with ordinary but awkward input and surroundings.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { Cluster } from "../../../cli/cluster/cluster";
import { collect, type Kubectl } from "../../../cli/cluster/kubectl";
import { endingWithInput, readsInput } from "../../../cli/features/etcdctl/command";
import { withoutCrashDetails } from "../../../cli/features/report/command";
import { findSecretManager } from "../../../cli/features/rotate/own-secret";
import { describe as describeStatus, buildStatus } from "../../../cli/features/status/status";
import { seemsConfigured } from "../../../cli/stack/location";
import { chooseExitCode, NoCluster } from "../../../cli/terminal/errors";
import { nextRunOf } from "../../../components/etcd-cluster/settings/values/cron";
import { CHECKOUT } from "../../../tools/support/paths";
import { cluster, member, view } from "../../support/unit/cli-view";

describe("the next run of a schedule", () => {
    const next = (schedule: string, now: string, zone = "Etc/UTC") =>
        nextRunOf(schedule, zone, new Date(now), new Date("2026-03-01T10:00Z"))?.toISOString().slice(0, 16);

    it("is known for every schedule that the settings accept", () => {
        const schedules = ["@midnight", "@every 90m", "0 1-5,3 * * *", "0 0 29 2 *"];
        assert.deepEqual(
            schedules.map((each) => next(each, "2026-03-01T12:10Z")),
            ["2026-03-02T00:00", "2026-03-01T13:00", "2026-03-02T01:00", "2028-02-29T00:00"],
        );
    });

    it("follows daylight saving time", () => {
        assert.equal(next("30 2 * * *", "2026-03-28T12:00Z", "Europe/Berlin"), "2026-03-30T00:30");
        assert.equal(next("30 3 * * *", "2026-03-28T12:00Z", "Europe/Berlin"), "2026-03-29T01:30");
        assert.equal(next("30 2 * * *", "2026-10-25T00:45Z", "Europe/Berlin"), "2026-10-25T01:30");
    });

    it("is undefined instead of an error for anything else", () =>
        assert.deepEqual(
            [next("TZ=UTC @x", "2026-03-01"), next("@daily", "2026-03-01", "Nowhere")],
            [undefined, undefined],
        ));
});

describe("etcd-cluster etcdctl", () => {
    it("passes on standard input only if etcdctl reads it", () => {
        const reading = [
            "put k",
            "put --lease 12 k",
            "-w json put -- -k",
            "txn",
            "user add u",
            "watch -i",
            "--user u get k",
        ];
        const others = [
            "put k v",
            "put --prev-kv k v",
            "put k -- -1",
            "put k --ignore-value",
            "get put",
            "lock /l",
            "user list",
            "--user u:p get k",
        ];
        assert.deepEqual(
            [...reading, ...others].filter((line) => readsInput(line.split(" "))),
            reading,
        );
    });

    const start = (script: string) =>
        spawn(
            "sh",
            endingWithInput(["-c", script]).map((word) => word.replace("/toolbox/", "")),
        );

    it("ends its process in the pod when the input ends, and otherwise returns its exit code", async () => {
        const waiting = start('trap "exit 9" TERM; echo started; while sleep 0.1; do :; done');
        await once(waiting.stdout, "data");
        waiting.stdin.end();
        assert.deepEqual(await once(waiting, "exit"), [9, null]);
        assert.deepEqual(await once(start("exit 7"), "exit"), [7, null]);
    });
});

describe("a call to kubectl", () => {
    it("ends at its time limit although a credential plugin keeps its output open", async () => {
        const child = spawn("sh", ["-c", "sleep 600 & echo $!; wait"]);
        const { status, stdout } = await collect(child, { seconds: 1 });
        process.kill(Number(stdout));
        assert.equal(status, 1);
    });

    /** The server deletes the pod only under `accepted`, and answers 404 to any other path. */
    async function deleteBehindProxy(accepted: string): Promise<void> {
        let exists = true;
        const run: Kubectl["run"] = async ([verb, , url]) => {
            exists &&= !(verb === "delete" && url!.startsWith(`${accepted}/api/`));
            const stdout = verb === "get" && exists ? '{"metadata":{"uid":"u"}}' : "";
            return verb === "delete" && exists
                ? { status: 1, stdout, stderr: "(NotFound)" }
                : { status: 0, stdout, stderr: "" };
        };
        await new Cluster("db", "infra", { run } as Kubectl, {}, { path: "/k8s/c1" }).remove("pods", {
            metadata: { name: "db-0", uid: "u" },
        });
        assert.ok(!exists, "it reported a deletion that did not happen");
    }

    it("deletes behind a proxy with a path, or fails", async () => {
        await deleteBehindProxy("");
        await deleteBehindProxy("/k8s/c1");
        await assert.rejects(deleteBehindProxy("/other"), /cannot delete db-0/);
    });
});

describe("etcd-cluster status and report", () => {
    it("give members with the same status one line, and do not call their pods unreachable", () => {
        const empty = { hasQuorum: false, metrics: undefined, status: "WAITING to join" };
        const text = describeStatus(buildStatus(view([0, 1, 2].map((n) => member(n, empty)))), cluster);
        assert.deepEqual(text.match(/.*WAITING.*|unreachable/g), ["db-0, db-1, db-2: WAITING to join"]);
    });

    it("take a missing cluster for an answer, not for a wrong command line", () =>
        assert.deepEqual(
            [chooseExitCode(new NoCluster(), "status"), chooseExitCode(new NoCluster(), "restart")],
            [1, 2],
        ));

    it("leave out the last words of a crashed etcd", () => {
        const quoting = "db-0: CRASHED: etcd exited with status 2 (panic: key (/secret). x). Nothing was changed.";
        assert.equal(withoutCrashDetails(quoting), "db-0: CRASHED: etcd exited with status 2 (details omitted)");
        const killed = "CRASHED: etcd was killed (exit 137), probably out of memory";
        assert.equal(withoutCrashDetails(killed), killed);
    });
});

describe("rotate and migrate", () => {
    it("recognize the tool that would revert a Secret", () => {
        const marks: object[] = [
            { labels: { "kustomize.toolkit.fluxcd.io/name": "a" } },
            { annotations: { "argocd.argoproj.io/tracking-id": "a" } },
            { labels: { "app.kubernetes.io/managed-by": "Helm" } },
            { managedFields: [{ manager: "pulumi-kubernetes-1a" }] },
            { labels: { team: "helm" }, managedFields: [{ manager: "kubectl-create" }] },
        ];
        assert.deepEqual(
            marks.map((metadata) => findSecretManager({ metadata })),
            ["Flux", "Argo CD", "Helm", "Pulumi", undefined],
        );
    });

    it("do not take a Pulumi YAML program for this project's stack", () => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "yaml-program-"));
        try {
            const program =
                "config:\n  a: b\nresources:\n  etcd:\n    properties:\n      confirmStorageMigration: 1Gi\n";
            fs.writeFileSync(path.join(directory, "Pulumi.yaml"), program);
            assert.deepEqual([seemsConfigured(directory), seemsConfigured(CHECKOUT)], [false, true]);
        } finally {
            fs.rmSync(directory, { recursive: true });
        }
    });
});
