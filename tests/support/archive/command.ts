// The command etcd-cluster beside plain etcd processes. A stub of kubectl stands for Kubernetes.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import * as path from "path";
import { pipeline } from "stream";

import { CONTRACT_VERSION } from "../../../components/etcd-cluster/contract/version";
import { namesOf, quoted, type ClusterState } from "../../../components/etcd-cluster/for-cli";
import { CHECKOUT } from "../../../tools/support/paths";
import type { Outcome } from "../../../tools/support/run";
import { SCRIPTS } from "../../../tools/support/scripts";
import { OWN_VERSION } from "../unit/cli-view";
import type { Pod } from "./archiver";
import type { Members } from "./members";

export const COMMAND = path.join(process.env.PROGRAM_UNDER_TEST ?? CHECKOUT, "cli/bin/etcd-cluster");

const runningPod = (name: string, container: string) => ({
    kind: "Pod",
    metadata: { name, annotations: OWN_VERSION },
    spec: { containers: [] },
    status: {
        conditions: [{ type: "Ready", status: "True" }],
        containerStatuses: [{ name: container, state: { running: {} } }],
    },
});

export interface RunOptions {
    /** Runs while the command waits for the confirmation, which it then gets. */
    atPrompt?: () => Promise<unknown>;
    /** Shell code that runs before the command. */
    setup?: string;
}

export class CommandLine {
    /** The working directory. */
    readonly directory: string;
    /** The pod that answers the queries. Without it, the cluster has no backups. */
    archiver?: Pod;
    quotaBytes = 2e9;
    /** All pods lead to the first member. */
    replicas = 1;
    /** Further keys of the cluster-state ConfigMap. */
    state: ClusterState = {};
    /** Shell code that answers a read of Secrets. */
    readSecrets = "exit 1";
    /** The entry `previous` of the root password's Secret. */
    previousPassword = "";
    private readonly stubs: string;
    private clusterId?: string;
    private port = 0;

    constructor(private readonly members: Members) {
        this.directory = fs.mkdtempSync(path.join(members.directory, "user-"));
        this.stubs = fs.mkdtempSync(path.join(members.directory, "stubs-"));
    }

    /** Runs the command with those words, as a shell reads them. */
    async run(words: string, { atPrompt, setup = ":" }: RunOptions = {}): Promise<Outcome> {
        const forward = await this.forward();
        this.port = (forward.address() as net.AddressInfo).port;
        await this.refresh();
        const line = `${setup}; exec "$0" "$1" -n infra --name db ${words}`;
        const env = { ...process.env, PATH: `${this.stubs}:${process.env.PATH}` };
        const child = spawn("/bin/sh", ["-c", line, process.execPath, COMMAND], { cwd: this.directory, env });
        const outcome = { stdout: "", stderr: "" };
        let answer: Promise<unknown> | undefined;
        child.stdout.setEncoding("utf8").on("data", (text: string) => (outcome.stdout += text));
        child.stderr.setEncoding("utf8").on("data", (text: string) => {
            outcome.stderr += text;
            if (outcome.stderr.endsWith("type the cluster's name: ")) {
                answer = atPrompt!().finally(() => child.stdin.end("db\n"));
            }
        });
        const [status] = await once(child, "close");
        forward.close();
        await answer;
        return { ...outcome, status };
    }

    /** Runs a command that must succeed. */
    async ok(words: string, options?: RunOptions): Promise<Outcome> {
        const outcome = await this.run(words, options);
        assert.equal(outcome.status, 0, outcome.stderr);
        return outcome;
    }

    private async forward(): Promise<net.Server> {
        const { hostname, port } = new URL(this.members.url(0));
        const server = net.createServer({ noDelay: true }, (socket) =>
            pipeline(socket, net.connect({ host: hostname, port: Number(port), noDelay: true }), socket, () => {}),
        );
        await once(server.listen(0, "127.0.0.1"), "listening");
        return server;
    }

    /** Writes the stub of kubectl. Call it at a prompt to show the running command a change. */
    async refresh(): Promise<void> {
        this.clusterId ??= BigInt((await this.members.call("maintenance/status")).header.cluster_id).toString(16);
        const env = [{ name: "ETCD_QUOTA_BACKEND_BYTES", value: String(this.quotaBytes) }];
        const template = { metadata: { annotations: OWN_VERSION }, spec: { containers: [{ name: "etcd", env }] } };
        const items = [
            { kind: "StatefulSet", metadata: { name: "db" }, spec: { replicas: this.replicas, template } },
            {
                kind: "ConfigMap",
                metadata: { name: namesOf("db").clusterState },
                data: { formed: this.clusterId, ...this.state },
            },
            { kind: "NetworkPolicy", metadata: { name: namesOf("db").networkPolicy } },
            { kind: "PodDisruptionBudget", metadata: { name: namesOf("db").disruptionBudget } },
            ...Array.from({ length: this.replicas }, (_, ordinal) => runningPod(`db-${ordinal}`, "etcd")),
            ...(this.archiver ? [runningPod("db-archiver", "archive")] : []),
        ];
        const variables = Object.entries(this.archiver?.env ?? {}).map(([name, value]) => quoted(`${name}=${value}`));
        const script = `#!/bin/sh
            case $* in
                *'config view'*) echo '{}' ;;
                *port-forward*) echo 'Forwarding from 127.0.0.1:${this.port} -> 2379'; exec sleep 600 ;;
                *archiver.sh*)
                    until [ "$1" = /scripts/backup/archiver.sh ]; do shift; done
                    shift
                    exec env -i ${variables.join(" ")} sh ${SCRIPTS}/backup/archiver.sh "$@" ;;
                *'get --filename=-'*) ${this.readSecrets} ;;
                *'get events'*) echo '{"items":[]}' ;;
                *local-login*) echo 2379; cat ${this.members.passwordFile} ;;
                *LOCAL_CLIENT_URL*) printf '%s\\n' 2379 ${btoa(this.members.password)} '${btoa(this.previousPassword)}' 512 quorum ;;
                *report.sh*) printf '%s\\n' 'version ${CONTRACT_VERSION}' 'time 1' 'hasQuorum yes' ;;
                *membership.sh*) ;;
                *exec*) exit 1 ;;
                *) echo '${JSON.stringify({ items })}' ;;
            esac`;
        fs.writeFileSync(path.join(this.stubs, "kubectl"), script, { mode: 0o755 });
    }
}
