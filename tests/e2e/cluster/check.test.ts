// `etcd-cluster check` on someone else's Kubernetes cluster, played by the test cluster.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { collect } from "../../../cli/cluster/kubectl";
import { CLI_BIN } from "../../../tools/cli/etcd-cluster";
import { kubectl } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

describe("etcd-cluster check", () => {
    let stack: EtcdStack;
    let directory: string;

    // The stack provides a Pulumi environment that the check must not use, and a user with one namespace.
    before(async () => (stack = await EtcdStack.create({})));
    after(() => stack.remove());
    beforeEach(() => (directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "check-"))));

    function start(flags: string[], kubeconfig = process.env.TEST_KUBECONFIG!) {
        const args = ["check", "--context", "local", "--kubeconfig", path.relative(directory, kubeconfig), ...flags];
        const env = { ...stack.environment, TMPDIR: directory };
        const child = spawn(`${CLI_BIN}/etcd-cluster`, args, { cwd: directory, env, detached: true });
        let namespace = "";
        child.stderr.on("data", (text) => (namespace ||= /etcd-check-\w+/.exec(String(text))?.[0] ?? ""));
        return { pid: child.pid!, namespace: () => namespace, ended: collect(child, { seconds: 1700 }) };
    }

    const files = () => fs.readdirSync(directory).filter((name) => name.startsWith("etcd-check"));
    const resultsIn = (json: string) => JSON.parse(json).steps.map(({ result }: { result: string }) => result);

    async function isGone(namespace: string) {
        assert.match(namespace, /^etcd-check-/);
        const everything = () => kubectl("get", "namespaces,pv,clusterroles,clusterrolebindings", "-o", "yaml");
        await waitFor("the deletion of the volumes", async () => !(await everything()).includes(namespace));
    }

    it("passes every step under load, and leaves nothing behind", async () => {
        const settings = fs.readFileSync(stack.environment.PULUMI_OPTION_CONFIG_FILE!, "utf8");
        const check = start(["--set", "stableAddresses=true"]);
        const { status, stdout, stderr } = await check.ended;
        console.log(stderr, stdout);
        assert.equal(status, 0);
        assert.doesNotMatch(stderr, /MaxListeners/);
        for (const step of ["create", "load", "disk speed", "restore", "clean up"]) {
            assert.match(stdout, new RegExp(`^${step} +passed +\\d+ `, "m"));
        }
        for (const step of ["scale to 5", "scale to 1", "scale to 3", "rolling change", "lost disk", "backup"]) {
            assert.match(stdout, new RegExp(`^${step} +passed +\\d+ +[1-9]\\d* +[\\d.]+$`, "m"));
        }
        await isGone(check.namespace());
        assert.deepEqual(files(), []);
        assert.equal(fs.readFileSync(stack.environment.PULUMI_OPTION_CONFIG_FILE!, "utf8"), settings);
    });

    it("cleans up after Ctrl-C during pulumi up", async () => {
        const check = start(["-o", "json"]);
        const hasPods = async () => check.namespace() && kubectl("get", "pods", "-n", check.namespace(), "-o", "name");
        await waitFor("the first pods", hasPods, { limit: 300 });
        process.kill(-check.pid, "SIGINT");
        const { status, stdout } = await check.ended;
        assert.equal(status, 1);
        assert.deepEqual(resultsIn(stdout), ["interrupted", ...Array(9).fill("not run"), "passed"]);
        await isGone(check.namespace());
        assert.deepEqual(files(), []);
    });

    it("fails if an acknowledged write is missing, saves a report, and cleans up", async () => {
        const check = start(["-o", "json"]);
        const inIt = (...args: string[]) => kubectl("-n", check.namespace(), ...args);
        await waitFor("the scale-up", () => check.namespace() && inIt("get", "pod", "check-4"), { limit: 600 });
        const key = `/writes/${parseInt(await inIt("logs", "client", "-c", "etcd"))}`;
        await inIt("exec", "check-0", "-c", "etcd", "--", "etcdctl", "del", key);
        const { status, stdout } = await check.ended;
        assert.equal(status, 1);
        assert.deepEqual(resultsIn(stdout), [
            ...Array(3).fill("passed"),
            "failed",
            ...Array(6).fill("not run"),
            "passed",
        ]);
        assert.equal(JSON.parse(stdout).steps[3].error, `1 acknowledged writes are missing, such as ${key}`);
        await isGone(check.namespace());
        assert.deepEqual(files(), [`${check.namespace()}-report.json`]);
    });

    it("names an invalid setting", async () => {
        const check = start(["--set", "storageSize=big"]);
        const { status, stdout } = await check.ended;
        assert.equal(status, 1);
        assert.match(stdout, /^create: [^]*storageSize.*big/m);
        await isGone(check.namespace());
    });

    it("says how to find the name of a context", async () => {
        const { status, stderr } = await start(["--context", "locl"]).ended;
        assert.equal(status, 1);
        assert.match(stderr, /"locl".*\n.*kubectl config get-contexts/);
    });

    it("is refused to a user who may not create a namespace", async () => {
        const { status, stderr } = await start([], stack.environment.KUBECONFIG).ended;
        assert.equal(status, 3, stderr);
        assert.match(stderr, /needs permission to create and delete a namespace/);
        assert.deepEqual(files(), []);
    });
});
