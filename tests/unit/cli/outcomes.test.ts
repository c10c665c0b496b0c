// What a command reports: a change that no member has, the undo of a rollback, a rotation, and the summary of the check.
import assert from "node:assert/strict";
import * as fs from "fs";

import type { V1PodTemplateSpec } from "@kubernetes/client-node";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl, Outcome } from "../../../cli/cluster/kubectl";
import { readView } from "../../../cli/cluster/view";
import type { Finding } from "../../../cli/diagnosis/finding";
import { summarize } from "../../../cli/features/check/summary";
import { advise } from "../../../cli/features/doctor/accepted-advice";
import { PASSWORD_ROTATION } from "../../../cli/features/rotate/root-password";
import type { Request } from "../../../cli/cluster/recovery-request";
import { follow } from "../../../cli/recovery/follow";
import type { Result } from "../../../cli/terminal/plan";
import { CONTRACT_VERSION } from "../../../components/etcd-cluster/for-cli";
import { OWN_VERSION, member } from "../../support/unit/cli-view";

const REPORT = `version ${CONTRACT_VERSION}
time 1000
metrics etcd_server_id{server_id="a0"} 1
metrics etcd_server_has_leader 1
hasQuorum yes
hasData yes`;

/** One healthy member, whose pod has the revision `old`. A revision without a template is forbidden. */
function clusterWith(objects: object[], templates: Record<string, V1PodTemplateSpec> = {}, newest = "old"): Cluster {
    const { spec, status } = member(0).pod!;
    const pod = {
        kind: "Pod",
        metadata: { name: "db-0", labels: { "controller-revision-hash": "old" }, annotations: OWN_VERSION },
        spec,
        status: { ...status, conditions: [{ type: "Ready", status: "True" }] },
    };
    const statefulSet = {
        kind: "StatefulSet",
        metadata: { name: "db" },
        spec: { replicas: 1, template: templates[newest] ?? { metadata: { annotations: OWN_VERSION } } },
        status: { updateRevision: newest },
    };
    const answer = (stdout: string): Outcome => ({ status: 0, stdout, stderr: "" });
    async function run(args: string[]): Promise<Outcome> {
        const [verb, kind, name] = args;
        if (verb === "exec") {
            return answer(args.join().includes("report.sh") ? REPORT : "a0, started, db-0, p, c, false\n");
        }
        if (kind === "controllerrevision") {
            const template = templates[name!];
            return template
                ? answer(JSON.stringify({ data: { spec: { template: { $patch: "replace", ...template } } } }))
                : { status: 1, stdout: "", stderr: "(Forbidden)" };
        }
        return answer(JSON.stringify({ items: [statefulSet, pod, ...objects] }));
    }
    return new Cluster("db", "infra", { run } as Kubectl);
}

const configMap = (name: string, data: object): object => ({ kind: "ConfigMap", metadata: { name }, data });

describe("a pod on an older revision", () => {
    const template = (env: Record<string, string>, annotations?: Record<string, string>): V1PodTemplateSpec => ({
        metadata: { annotations: { ...OWN_VERSION, ...annotations } },
        spec: { containers: [{ name: "etcd", env: Object.entries(env).map(([name, value]) => ({ name, value })) }] },
    });
    const OLD = template({ ETCD_LOG_LEVEL: "info" });
    const CHANGED = template({ ETCD_LOG_LEVEL: "debug" });
    const rollout = (type?: string): object => ({
        kind: "Job",
        metadata: { name: "db-rollout" },
        spec: { template: OLD },
        status: { conditions: type ? [{ type, status: "True" }] : [] },
    });

    async function findings(templates: Record<string, V1PodTemplateSpec>, job: object): Promise<Finding[]> {
        return advise(await readView(clusterWith([configMap("db-formation", {}), job], templates, "new")), []);
    }

    it("is reported with the pending change, if no rollout is applying it", async () => {
        const [finding] = await findings({ old: OLD, new: CHANGED }, rollout("Complete"));
        assert.deepEqual(
            [finding?.id, finding?.next],
            ["change-pending", "pulumi up --refresh --target '**etcd:*:*Cluster**'"],
        );
        assert.match(finding!.problem, /db-0.*: ETCD_LOG_LEVEL\.$/);
    });

    it("is left to a running or failed rollout", async () => {
        const ids = async (job: object) => (await findings({ old: OLD, new: CHANGED }, job)).map(({ id }) => id);
        assert.deepEqual([await ids(rollout()), await ids(rollout("Failed"))], [[], ["rollout-failed"]]);
    });

    it("is healthy after kubectl rollout restart or undo, and after Reloader", async () => {
        const marked = template(
            { ETCD_LOG_LEVEL: "info", STAKATER_KEYS_SECRET: "1" },
            {
                "kubectl.kubernetes.io/restartedAt": "now",
                "reloader.stakater.com/last-reloaded-from": "keys",
                "etcd-cluster/stamped-generation": "4",
            },
        );
        assert.deepEqual(await findings({ old: OLD, new: marked }, rollout("Complete")), []);
    });

    it("is not reported if its revision cannot be read", async () =>
        assert.deepEqual(await findings({ new: CHANGED }, rollout("Complete")), []));
});

describe("a finished restore", () => {
    const SAFETY = "20261127T030000Z-42-0a1b2c3d-0000-0000-0000-0a1b2c3d4e5f";

    /** The member's volume has no safety copy. */
    function finish(saved: string, more: Partial<Request> = { safety: "store" }): Promise<Result> {
        const request = { request: "0 n backup-n.db", purpose: "restore backup:b1", backup: "b1", ...more };
        const done = { rollback: request.request, recovered: request.request, "logins-recovered": request.request };
        const safety = { "safety-copy": `n ${request.safety}`, "safety-saved": saved };
        const cluster = clusterWith([configMap("db-formation", { ...done, ...safety })]);
        return follow(cluster, request, { text: [], steps: [], risks: [] });
    }

    it("prints the command that undoes a rollback, also its --users", async () => {
        const { text, value } = await finish(`n backup:${SAFETY}`, { safety: "store", users: "source" });
        const undo = `etcd-cluster restore backup:${SAFETY} --users`;
        assert.ok(text.endsWith(`To undo this: ${undo}`), text);
        assert.deepEqual(value, { recovered: true, alreadyDone: false, undo });
    });

    it("names no file that is not here", async () =>
        assert.match((await finish("n file")).text, /To undo this, restore the file that was saved\.$/));

    it("does not take an earlier rollback's safety backup for its own", () =>
        assert.rejects(finish(`earlier backup:${SAFETY}`), /still only on the volume of db-0[^]* --safety-copy/));

    it("fails if the safety copy was lost before it was saved", async () => {
        for (const { text, code } of [await finish("n lost"), await finish("", { safety: "file" })]) {
            assert.deepEqual([code, /cannot be undone/.test(text)], [1, true]);
        }
    });

    it("has nothing to undo if the cluster was down", async () =>
        assert.doesNotMatch((await finish("", { safety: "none" })).text, /undo/));
});

describe("a rotation of the root password", () => {
    it("does not ask to keep the old one for snapshot files", () => {
        assert.doesNotMatch(PASSWORD_ROTATION.warning!, /snapshot|save it/);
        const manual = fs.readFileSync(`${__dirname}/../../../docs/tls-and-secrets.md`, "utf8");
        assert.doesNotMatch(manual, /Keep the old password/);
    });
});

describe("the summary of the check", () => {
    const withGap = (gap: number) => summarize([{ step: "scale to 5", result: "passed", writes: 9, gap }], "v");

    it("warns of a step that has interrupted service", () => {
        const { passed, text } = withGap(145);
        assert.ok(passed);
        assert.match(text, /^warning: .*145 s.*scale to 5[^]*passed \(v\), but with warnings\.$/m);
    });

    it("accepts one write that has timed out", () => assert.doesNotMatch(withGap(10.5).text, /warning/));
});
