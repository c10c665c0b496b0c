// A running cluster like the Bitnami chart's, with an application, and a new stack in another namespace to migrate it to.
import assert from "node:assert/strict";
import * as fs from "fs";

import { shell } from "../e2e/cli";
import { kubectl, kubectlWith } from "../e2e/kubectl";
import { EtcdStack, type Settings } from "../e2e/stack";
import { call } from "../shell/client";
import { TestCa } from "../shell/tls";
import { waitFor } from "../shell/wait";
import { trust } from "../trust";
import { Application, PASSWORD, USER } from "./application";
import { LOGIN, manifests, NAME, ROOT_PASSWORD, type Values } from "./manifests";

export const FAILED = 1;
export const REFUSED = 3;
export const PAUSED = 4;

type Options = Values & { tls?: boolean; leaseSeconds?: number };

const ENABLE_AUTH = `etcdctl user add "root:$ETCDCTL_PASSWORD"
etcdctl user grant-role root root
etcdctl role add orders
etcdctl role grant-permission orders --prefix=true readwrite /orders/
etcdctl user add ${USER}:${PASSWORD}
etcdctl user grant-role ${USER} orders
etcdctl auth enable`;

export class Chart {
    stack!: EtcdStack;
    application!: Application;

    constructor(
        private readonly options: Options,
        private readonly settings: Settings = {},
        private readonly createStack = EtcdStack.create,
    ) {}

    get namespace(): string {
        return `${this.stack.namespace}-old`;
    }

    get endpoint(): string {
        return `${this.options.tls ? "https" : "http"}://${NAME}.${this.namespace}.svc.cluster.local:2379`;
    }

    get command(): string {
        return `etcd-cluster migrate from ${this.namespace}/${NAME}`;
    }

    async create(changes: Partial<Options> = {}): Promise<void> {
        Object.assign(this.options, changes);
        this.stack = await this.createStack(this.settings);
        await kubectl("create", "namespace", this.namespace);
        const deployer = `--serviceaccount=${this.stack.namespace}:deployer`;
        await this.kubectl("create", "rolebinding", "deployer", "--clusterrole=admin", deployer);
        await this.install();
        await this.kubectl("rollout", "status", "statefulset", NAME, "--timeout=10m");
        await (this.options.auth && this.inPod(ENABLE_AUTH));
        await waitFor("the chart's Service", () => call(this.endpoint, "cluster/member/list", {}));
        this.application = new Application(this.endpoint, this.options.auth);
        await this.application.holdLease(this.options.leaseSeconds ?? 30);
    }

    protected async install(): Promise<void> {
        const certificates = this.options.tls ? await this.issueCertificates() : undefined;
        const items = manifests(this.namespace, { ...this.options, certificates });
        await kubectlWith(
            JSON.stringify({ apiVersion: "v1", kind: "List", items }),
            "-n",
            this.namespace,
            "apply",
            "-f",
            "-",
        );
    }

    private async issueCertificates() {
        const ca = await TestCa.make();
        trust(this.namespace, ca.pem);
        const dnsNames = [NAME, `*.${NAME}-headless`].map((name) => `${name}.${this.namespace}.svc.cluster.local`);
        return ca.sign({ commonName: NAME, dnsNames, ipAddresses: ["127.0.0.1"] });
    }

    kubectl(...args: string[]): Promise<string> {
        return kubectl("-n", this.namespace, ...args);
    }

    inPod(script: string): Promise<string> {
        return this.kubectl("exec", `${NAME}-0`, "--", "sh", "-ec", LOGIN + script);
    }

    async memberNames(): Promise<string[]> {
        return (await this.inPod("etcdctl member list"))
            .trim()
            .split("\n")
            .map((line) => line.split(", ")[2]!)
            .sort();
    }

    /** Runs a command line as the deployer, and confirms its plan. */
    async run(line: string, expected: number, stack = this.stack): Promise<{ stdout: string; text: string }> {
        const { status, stdout, stderr } = await shell(stack, line, `${stack.name}\n`);
        const text = stderr + stdout;
        assert.equal(status, expected, `${line}\n${text}`);
        assert.ok(!text.includes(ROOT_PASSWORD));
        return { stdout, text };
    }

    /** Asserts that no old pod runs, and that their volumes remain. */
    async isRetired(): Promise<void> {
        assert.equal(await this.kubectl("get", "pods", "-o", "name"), "");
        const phases = await this.kubectl("get", "pvc", "-o", "jsonpath={.items[*].status.phase}");
        assert.deepEqual(phases.split(" "), Array(this.options.replicas).fill("Bound"));
    }

    async remove(): Promise<void> {
        await this.application?.stop();
        await Promise.all([this.stack.remove(), kubectl("delete", "namespace", this.namespace, "--wait=false")]);
    }
}

/** Creates the chart for the tests of a suite, which build on each other. */
export function useChart(suite: Mocha.Suite, chart: Chart): Chart {
    const listSnapshots = () => fs.readdirSync(".").filter((file) => /-\d{8}T\d{6}Z\.db$/.test(file));
    const earlier = listSnapshots();
    suite.bail(true);
    before(() => chart.create());
    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await chart.stack.report(), await chart.kubectl("get", "pods"));
        }
    });
    after(async () => {
        await chart.remove();
        listSnapshots()
            .filter((file) => !earlier.includes(file))
            .forEach((file) => fs.rmSync(file));
    });
    return chart;
}
