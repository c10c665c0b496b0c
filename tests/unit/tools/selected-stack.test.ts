// Which stack and cluster `npm run status` and `shell` use. pulumi and kubectl are stubs that log their calls.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { parse } from "yaml";

import { namesOf } from "../../../components/etcd-cluster/names";
import { Project } from "../../../stacks/project";
import { removeProject } from "../../../tools/cli/project";
import { targetOf } from "../../../tools/cli/target";
import { CHECKOUT } from "../../../tools/support/paths";
import { collect } from "../../../tools/support/run";
import { useMachine } from "../../support/unit/machine";

const PULUMI = `case $* in
    version) echo v3.999.0; exit ;;
    'stack select'*) exit ;;
    'stack --show-name'*) file=name ;;
    'stack export'*) file=state ;;
    'config --json'*) file=config ;;
esac
cat "$HOME/$file" 2>/dev/null || { echo "error: no $file" >&2; exit 1; }`;

/** The contexts `prod` and `alias` lead to the stack's cluster. The current context does not. */
const KUBECTL = `case $* in
    *'config view'*) echo '{"contexts":[{"name":"other","context":{}}]}' ;;
    *'--context other '*'get configmap '*) echo '{"metadata":{"uid":"another"}}' ;;
    *'get configmap '*) echo '{"metadata":{"uid":"ours"}}' ;;
    *) echo '{"items":[]}' ;;
esac`;

const KUBECONFIG = JSON.stringify({
    "current-context": "other",
    clusters: ["prod", "other"].map((name) => ({ name, cluster: { server: `https://${name}.invalid` } })),
    contexts: Object.entries({ prod: "prod", alias: "prod", other: "other" }).map(([name, cluster]) => ({
        name,
        context: { cluster, user: "me" },
    })),
    users: [{ name: "me", user: {} }],
});

const COMPONENT = "urn:pulumi:live::etcd::etcd:index:EtcdCluster::etcd";
const RESOURCES = [
    { urn: COMPONENT, type: "etcd:index:EtcdCluster", inputs: { name: "db", namespace: "infra" } },
    {
        urn: `urn:pulumi:live::etcd::kubernetes:core/v1:ConfigMap::${namesOf("etcd").clusterState}`,
        type: "kubernetes:core/v1:ConfigMap",
        parent: COMPONENT,
        outputs: { metadata: { name: namesOf("db").clusterState, uid: "ours" } },
    },
];

describe("npm run status and shell", function () {
    this.timeout(120_000);
    const machine = useMachine();
    const run = (...args: string[]) =>
        collect([process.execPath, "--import", "tsx", "tools/cli/main.ts", ...args], { cwd: CHECKOUT });

    function configure(settings: Record<string, string>): void {
        const entries = Object.entries(settings).map(([key, value]) => [`kubernetes:${key}`, { value }]);
        machine.write("config", JSON.stringify(Object.fromEntries(entries)));
    }

    beforeEach(() => {
        Object.assign(process.env, { HOME: machine.home, PATH: `${process.env.PATH}:/usr/bin:/bin` });
        machine.stub("pulumi", PULUMI);
        machine.stub("kubectl", KUBECTL);
        machine.write(".kube/config", KUBECONFIG);
        machine.write("name", "live\n");
        machine.write("state", JSON.stringify({ deployment: { resources: RESOURCES } }));
        configure({ context: "prod" });
    });

    describe("on a stack that pulumi up created", () => {
        it("use its context without decrypting its secrets, and install nothing", async () => {
            assert.match((await run("status")).stderr, /^- using stack live\n/);
            const calls = machine.calls("kubectl");
            assert.match(calls.join("\n"), /-n infra get \S*statefulsets,\S+ --selector=k8s-app=db /);
            assert.ok(calls.every((call) => call.startsWith("--context prod ")));
            assert.doesNotMatch(machine.calls("pulumi").join("\n"), /--show-secrets/);
            assert.equal(fs.existsSync(path.join(machine.home, "cache")), false);
        });

        it("accept another name of its context, and refuse another cluster", async () => {
            const { stdout } = await run("shell", "--context", "alias", 'cat "${KUBECONFIG%%:*}"');
            assert.equal(parse(stdout)["current-context"], "alias");
            for (const [command, ...words] of [["status"], ["shell", "true"]]) {
                const { status, stderr } = await run(command!, "--context", "other", ...words);
                assert.equal(status, 1);
                assert.match(stderr, /db in namespace infra, is not the one that kubectl reaches/);
            }
        });

        it("follow its own kubeconfig and kubernetes:cluster", async () => {
            configure({ kubeconfig: KUBECONFIG, context: "alias", cluster: "other" });
            const line = 'cat "${KUBECONFIG%%:*}"; echo; cat "${KUBECONFIG#*:}"';
            const [selection, own] = (await run("shell", line)).stdout.split("\n");
            assert.deepEqual(parse(selection!).contexts, [
                { name: "alias", context: { cluster: "other", user: "me" } },
            ]);
            assert.equal(own, KUBECONFIG);
        });

        it("pin the stack that --stack names, ignore the user's startup files, and clean up", async () => {
            const startup = machine.write(".bashrc", "export KUBECONFIG=elsewhere\n");
            Object.assign(process.env, { SHELL: "/bin/bash", BASH_ENV: startup });
            const { status, stdout } = await run(
                "shell",
                "--stack",
                "live",
                'echo "$PULUMI_STACK:$KUBECONFIG"; exit 7',
            );
            const [stack, selection, own] = stdout.trim().split(":");
            assert.deepEqual([status, stack, own], [7, "live", path.join(machine.home, ".kube/config")]);
            assert.ok(machine.calls("pulumi").every((call) => call.endsWith("--stack live")));
            assert.equal(fs.existsSync(path.dirname(selection!)), false);
        });

        it("explain what to do when there is no stack", async () => {
            fs.rmSync(path.join(machine.home, "name"));
            const { status, stderr } = await run("status");
            assert.equal(status, 1);
            assert.match(stderr, /found no stack to use\.[^]*no name\n.*`pulumi stack select NAME`/);
            assert.deepEqual(machine.calls("kubectl"), []);
        });
    });

    describe("on a trial stack of 0.5.0", () => {
        const SETTINGS = 'config:\n  etcd:replicas: "5"\n';
        let directory: string;

        beforeEach(() => {
            process.env.KUBECONFIG = path.join(machine.home, ".kube/config");
            ({ directory } = targetOf({ context: "prod" }));
            const write = (name: string, text: string) =>
                machine.write(path.relative(machine.home, path.join(directory, name)), text);
            write("state/.pulumi/stacks/etcd/dev.json", "{}");
            write("Pulumi.yaml", "name: etcd\n");
            write("Pulumi.dev.yaml", SETTINGS);
            for (const name of ["language-nodejs", "resource-kubernetes", "resource-random", "resource-tls"]) {
                machine.stub(`pulumi-${name}`, "");
            }
        });

        it("prefer it, unless --stack is given", async () => {
            assert.match((await run("status", "--context", "prod")).stderr, /stack dev of `npm run up`/);
            assert.match((await run("status", "--context", "prod", "--stack", "live")).stderr, /using stack live/);
        });

        it("start where etcd-cluster finds the stack's settings, which migrate from copies for its preview", async () => {
            const cwd = (await run("shell", "--context", "prod", "pwd")).stdout.trim();
            assert.equal(fs.readFileSync(Project.find(cwd)!.configFile("dev"), "utf8"), SETTINGS);
        });

        it("leave files that outlive the trial", async () => {
            await run("shell", "--context", "prod", "echo data >snapshot.db");
            removeProject(directory);
            assert.deepEqual(fs.readdirSync(directory), ["snapshot.db"]);
            assert.ok(fs.existsSync(path.join(CHECKOUT, "examples/tutorial")));
        });
    });
});
