// Holds what real pods print and write against the types in components/etcd-cluster/contract/, through the command's own code.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";

import type { KubernetesObject } from "@kubernetes/client-node";

import { Cluster as CommandCluster } from "../../cli/cluster/cluster";
import { kubectlWith, succeeding, type Kubectl } from "../../cli/cluster/kubectl";
import { readMembership } from "../../cli/cluster/membership";
import { parseReason } from "../../cli/cluster/reason";
import { createRequest, isCompleted, type Request } from "../../cli/cluster/recovery-request";
import { findObject, type View } from "../../cli/cluster/view";
import { parseEtcdReport, parseLog, parseReport } from "../../components/etcd-cluster/for-cli";
import type { Call, ClusterState, PodReport } from "../../components/etcd-cluster/for-cli";
import { keysOf, typeErrors } from "../support/contract-types";
import { Backup } from "../support/shell/backup";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import { member, view } from "../support/unit/cli-view";

/** No kubelet runs here, so `exec` enters the first pod directly. */
const kubectlFor = (cluster: Cluster): Pick<Kubectl, "run"> => ({
    async run(args, { input = "" } = {}) {
        if (args[0] !== "exec") {
            return kubectlWith(["--kubeconfig", environment().api.kubeconfig, "-n", cluster.namespace]).run(args, {
                input,
            });
        }
        const pod = cluster.pod(0);
        fs.writeFileSync(pod.path("input"), input);
        const { code, output } = await pod.exec(args.slice(args.indexOf("--") + 1), 60, pod.path("input"));
        return { status: code ?? 1, stdout: output, stderr: output };
    },
});

describe("the contract between the command and the pods", () => {
    let cluster: Cluster;
    let command: CommandCluster;
    const call = (words: Call, input?: string) =>
        succeeding(command.call(cluster.pod(0).name, words, { input }), words.join(" "));
    const fetchReport = async (): Promise<PodReport> => parseReport(await call(["report"]))!;

    async function fetchView(): Promise<View> {
        const objects = await command.list<KubernetesObject>("configmaps");
        const state = (await cluster.readClusterState()) as ClusterState;
        return view([member(0, await fetchReport())], { cluster: command, objects, state });
    }

    before(async () => {
        cluster = await Cluster.ready({ replicas: 2, tls: true, env: { VETO_SECONDS: "2" } });
        command = new CommandCluster(cluster.set, cluster.namespace, kubectlFor(cluster) as Kubectl);
    });

    after(() => cluster.destroy());

    it("covers the member list, and another member's metrics", async () => {
        const membership = await readMembership(command, cluster.pod(0).name);
        assert.ok(typeof membership !== "string", String(membership));
        const { metrics, hasQuorum } = parseEtcdReport(await call(["old-member", cluster.pod(1).metricsUrl]));
        assert.equal(membership.members.find(({ name }) => name === cluster.pod(1).name)!.id, metrics!.id);
        assert.equal(hasQuorum, true);
    });

    it("covers the credentials", async () => {
        assert.equal(await call(["credentials", "local-login"]), `2378\n${cluster.password}`);
        assert.equal(await call(["credentials", "password-problem"]), "");
        assert.equal(await call(["credentials", "trusted-cas"]), cluster.pod(0).spec.secrets["tls/ca.crt"]);
        await call(["credentials", "has-password"], cluster.password);
        await assert.rejects(call(["credentials", "has-password"], "another"));
        assert.ok(parseLog(cluster.pod(0).log).some(({ code }) => code === "root-verified"));
    });

    it("covers the backup results", async () => {
        const backup = await Backup.make(cluster);
        assert.equal(await backup.all(), undefined, backup.verdict);
        const { data } = findObject(await fetchView(), "ConfigMap", command.names.backup)!;
        assert.ok(data!.proven);
        assert.deepEqual(typeErrors(["../../../backup-restore/contract", "BackupResults"], data!), []);
    });

    it("covers a lost quorum, the request for a recovery, and the cluster state after it", async () => {
        await cluster.pod(1).vanish();
        await cluster.waitFor("the report of the lost quorum", async () => {
            const { status, hasQuorum } = await fetchReport();
            return !hasQuorum && parseReason(status).code === "unready-no-leader";
        });
        const request: Request = { request: "0 nonce", purpose: "recover" };
        await createRequest(await fetchView(), request);
        await cluster.waitFor("the recovery", async () => isCompleted(await fetchView(), request));
        await cluster.allReady(0);
        const recovered = await fetchView();
        const { data } = findObject(recovered, "ConfigMap", command.names.commandRequest)!;
        assert.deepEqual(typeErrors(["requests", "CommandRequest"], data!), []);
        assert.deepEqual(typeErrors(["cluster-state", "ClusterState"], recovered.state!), []);
        assert.equal(recovered.members[0]!.report!.generation, request.request);
    });

    it("covers an upload, a safety copy, and every field of the report", async () => {
        await call(["upload", "receive"], "data");
        await call(["upload", "accept", "snapshot.db", createHash("sha256").update("data").digest("hex")]);
        const keep = '. /scripts/lib/env.sh; cp -r "$DATA_DIR" "$SAFETY_COPY-nonce"';
        assert.equal((await cluster.pod(0).exec(["/toolbox/sh", "-c", keep], 60)).code, 0);
        const report = await fetchReport();
        const isSet = (value: unknown) => (typeof value === "number" ? value > 0 : Boolean(value));
        const unset = (type: string, value: object) =>
            keysOf(["pod-report", type]).filter((key) => !isSet((value as Record<string, unknown>)[key]));
        // A voter is not joining, and the status may have changed within this second.
        assert.deepEqual(unset("PodReport", { ...report, statusSeconds: report.statusSeconds! + 1 }), ["isJoining"]);
        assert.deepEqual(unset("Metrics", report.metrics!), []);
        assert.equal(report.clusterId, await cluster.clusterId(cluster.pod(0)));
        assert.deepEqual(report.safetyCopies, ["nonce"]);
        await call(["safety-copy", "delete", "nonce"]);
        assert.equal((await fetchReport()).safetyCopies, undefined);
    });
});
