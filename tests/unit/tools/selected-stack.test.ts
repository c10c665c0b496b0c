// `npm run status` and `shell` on a stack that `pulumi up` created. pulumi and kubectl are fakes that log their calls.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { parse } from "yaml";

import { readSelectedStack, type SelectedStack } from "../../../tools/cli/selected-stack";
import { stackExists } from "../../../tools/cli/stack";
import { contextOf, kubeconfigFor } from "../../../tools/cli/stack-context";
import { targetOf } from "../../../tools/cli/target";
import { CHECKOUT } from "../../../tools/support/paths";
import { collect } from "../../../tools/support/run";

const PULUMI = `#!/bin/sh
echo "pulumi $*" >>"$HOME/calls"
case $* in
    version) echo v3.259.0; exit ;;
    'stack --show-name'*) file=name ;;
    'stack export'*) file=state ;;
    'config --json'*) file=config ;;
    *) exit 1 ;;
esac
case $* in *--show-secrets*) file=$file.decrypted ;; esac
cat "$HOME/$file" 2>/dev/null || { echo "error: no $file" >&2; exit 1; }
`;
const KUBECTL = `#!/bin/sh
echo "kubectl $(cat "\${KUBECONFIG%%:*}") $*" >>"$HOME/calls"
case $* in
    *'get job '*'-backup-list '*) echo '{"spec":{"template":{}}}' ;;
    *'create --filename -') cat >"$HOME/job" ;;
    *job-name=db-list-*) echo '{"items":[{"metadata":{"name":"a"},"status":{"phase":"Succeeded"}}]}' ;;
    *' logs '*) cat "$HOME/log" ;;
    *'get job '*) echo '{"status":{"conditions":[{"type":"Complete","status":"True"}]}}' ;;
    *) echo '{"items":[]}' ;;
esac
`;

const OUTPUTS = { statefulSet: "db", namespace: "infra" };
const SECRET = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };
/** The contexts `prod` and `alias` lead to the stack's cluster. The current context does not. */
const KUBECONFIG = JSON.stringify({
    "current-context": "other",
    clusters: ["prod", "other"].map((name) => ({ name, cluster: { server: `https://${name}.invalid` } })),
    contexts: Object.entries({ prod: "prod", alias: "prod", other: "other" }).map(([name, cluster]) => ({
        name,
        context: { cluster, user: "me" },
    })),
    users: [{ name: "me", user: {} }],
});

const state = (provider: object, outputs: object = OUTPUTS) => ({
    deployment: {
        resources: [
            { type: "pulumi:pulumi:Stack", outputs: { ...outputs, rootPassword: { ...SECRET, ciphertext: "x" } } },
            { type: "etcd:stacks:KubernetesCluster", inputs: { cluster: "prod.invalid" } },
            { type: "etcd:index:EtcdCluster", inputs: { name: "db", namespace: "infra" } },
            { type: "pulumi:providers:kubernetes", inputs: provider },
        ],
    },
});

describe("a stack that pulumi up created", () => {
    const original = { ...process.env };
    let home: string;
    const at = (name: string) => path.join(home, name);
    const calls = () => fs.readFileSync(at("calls"), "utf8");

    function write(name: string, content: string | object): void {
        fs.mkdirSync(path.dirname(at(name)), { recursive: true });
        fs.writeFileSync(at(name), typeof content === "string" ? content : JSON.stringify(content), { mode: 0o755 });
    }

    function setEnvironment(env: NodeJS.ProcessEnv): void {
        Object.keys(process.env).forEach((name) => delete process.env[name]);
        Object.assign(process.env, env);
    }

    beforeEach(() => {
        home = fs.mkdtempSync(path.join(os.tmpdir(), "selected-stack-"));
        write("bin/pulumi", PULUMI);
        write("bin/kubectl", KUBECTL);
        write(".kube/config", KUBECONFIG);
        write("name", "live\n");
        write("config", { "kubernetes:context": { value: "prod" } });
        write("state", state({ context: "prod" }));
        setEnvironment({ HOME: home, PATH: `${at("bin")}:/usr/bin:/bin`, PULUMI_ETCD_CACHE: at("cache") });
    });

    afterEach(() => {
        setEnvironment(original);
        fs.rmSync(home, { recursive: true, force: true });
    });

    describe("is read", () => {
        const read = async () => (await readSelectedStack()) as SelectedStack;

        it("without decrypting its secrets", async () => {
            const { name, outputs, configured, clusterId } = await read();
            assert.deepEqual([name, outputs, configured.context, clusterId], ["live", OUTPUTS, "prod", "prod.invalid"]);
            assert.doesNotMatch(calls(), /--show-secrets/);
        });

        it("with decryption if its kubeconfig is a secret, and asks for the passphrase if that fails", async () => {
            write("config", { "kubernetes:kubeconfig": { secret: true } });
            await assert.rejects(read(), /must decrypt its kubeconfig\. .* set PULUMI_CONFIG_PASSPHRASE/);
            write("config.decrypted", { "kubernetes:kubeconfig": { secret: true, value: KUBECONFIG } });
            assert.equal((await read()).configured.kubeconfig, KUBECONFIG);
        });

        it("from the state alone if its configuration file is missing", async () => {
            write("config", {});
            write("state", state({ context: "alias", kubeconfig: { ...SECRET, ciphertext: "x" } }));
            const kubeconfig = { ...SECRET, plaintext: JSON.stringify(KUBECONFIG) };
            write("state.decrypted", state({ context: "alias", kubeconfig }));
            const { settings } = contextOf(await read());
            assert.deepEqual([settings.context, settings.kubeconfig], ["alias", KUBECONFIG]);
        });
    });

    describe("has a context", () => {
        const stack = (changes: Partial<SelectedStack> = {}): SelectedStack => ({
            ...{ name: "live", outputs: OUTPUTS, clusterId: "prod.invalid" },
            ...{ configured: { context: "prod" }, recorded: { context: "prod" }, ...changes },
        });
        const context = (changes: Partial<SelectedStack>, requested?: string) =>
            contextOf(stack(changes), requested).settings.context;

        it("that may have another name, but must lead to the recorded cluster", () => {
            assert.equal(context({}), "prod");
            assert.equal(context({}, "alias"), "alias");
            const refused = /is on the Kubernetes cluster prod.invalid, but context other leads to other.invalid/;
            assert.throws(() => context({}, "other"), refused);
            assert.throws(() => context({ configured: { context: "other" } }), refused);
            assert.throws(() => context({ configured: {}, recorded: {} }), refused);
            assert.equal(context({ acceptedId: "other.invalid" }, "other"), "other");
        });

        it("that is never replaced by the current one when it is missing", () => {
            assert.throws(() => context({ configured: { context: "gone" } }), /has no usable context "gone"/);
        });

        it("that must be named and unchanged if the stack records no cluster", () => {
            const old = { clusterId: undefined };
            assert.equal(context(old), "prod");
            assert.throws(() => context(old, "alias"), /uses context prod, not alias/);
            assert.throws(() => context({ ...old, configured: { context: "other" } }), /uses context prod, not other/);
            const unnamed = { ...old, configured: {}, recorded: {} };
            assert.throws(() => context(unnamed), /does not name its Kubernetes cluster/);
            assert.equal(context(unnamed, "prod"), "prod");
        });

        it("in its own kubeconfig, given as a path or as content", () => {
            const own = KUBECONFIG.replace('"current-context":"other"', '"current-context":"alias"');
            write("own.yaml", own);
            for (const kubeconfig of ["~/own.yaml", path.relative(CHECKOUT, at("own.yaml")), own]) {
                const { settings } = contextOf(stack({ configured: { kubeconfig } }));
                const files = kubeconfigFor(settings, home).split(path.delimiter);
                const [selection, ...rest] = files.map((file) => fs.readFileSync(file, "utf8"));
                assert.deepEqual([parse(selection!)["current-context"], rest], ["alias", [own]]);
            }
        });

        it("whose cluster kubernetes:cluster overrides", () => {
            const { settings } = contextOf(stack({ configured: { context: "other", cluster: "prod" } }));
            const [selection] = kubeconfigFor(settings, home).split(path.delimiter);
            assert.deepEqual(parse(fs.readFileSync(selection!, "utf8")).contexts, [
                { name: "other", context: { cluster: "prod", user: "me" } },
            ]);
        });
    });

    describe("and the commands", function () {
        this.timeout(120_000);
        const run = (...args: string[]) =>
            collect([process.execPath, "--import", "tsx", "tools/cli/main.ts", ...args], { cwd: CHECKOUT });

        it("status and backup use its context, and install nothing", async () => {
            const status = await run("status");
            assert.match(status.stderr, /^- using stack live: context prod, server https:\/\/prod.invalid\n/);
            assert.match(calls(), /-n infra get \S*statefulsets,\S+ --selector=k8s-app=db /);
            assert.equal((await run("shell", "etcd-cluster -n infra --name db backup now")).status, 0);
            assert.match(calls(), /-n infra create job db-backup-\w+ --from=cronjob\/db-backup/);
            assert.deepEqual(calls().match(/^kubectl (?!.*"current-context":"prod").*/gm), null);
            assert.equal(fs.existsSync(at("cache")), false);
        });

        it("backup list works before the stack has outputs, and takes no backup", async () => {
            const name = "20261127T030000Z-7-0b2c0000-0000-4000-8000-000000000000";
            write("state", state({ context: "prod" }, {}));
            write("log", `backup db/c1/${name} {\n`);
            const { status, stdout, stderr } = await run("shell", "etcd-cluster -n infra --name db backup list");
            assert.equal(status, 0, stderr);
            assert.match(stdout, new RegExp(`^Cluster db, .*\nTIME .*\n2026-11-27T03:00:00Z .* backup:${name}\n$`));
            assert.match(stderr, /^warning: the manifest of \S+ cannot be read, or is not a JSON object/m);
            assert.equal(JSON.parse(fs.readFileSync(at("job"), "utf8")).kind, "Job");
            assert.match(calls(), /-n infra delete job db-list-/);
            assert.doesNotMatch(calls(), /cronjob/);
        });

        it("shell works on the stack that --stack names before it has outputs, and cleans up", async () => {
            write("state", state({ context: "prod" }, {}));
            const line = 'echo "$PULUMI_STACK:$KUBECONFIG"; exit 7';
            const { status, stdout } = await run("shell", "--stack", "live", line);
            const [stack, selection, own] = stdout.trim().split(":");
            assert.deepEqual([status, stack, own], [7, "live", at(".kube/config")]);
            assert.deepEqual(calls().match(/^pulumi (?!.*--stack live).*/gm), null);
            assert.equal(fs.existsSync(path.dirname(selection!)), false);
        });

        it("shell keeps its cluster, whatever the user's startup files export", async () => {
            write(".bashrc", "export KUBECONFIG=elsewhere\n");
            Object.assign(process.env, { SHELL: "/bin/bash", BASH_ENV: at(".bashrc") });
            assert.match((await run("shell", 'echo "$KUBECONFIG"')).stdout, /context\.yaml:/);
        });

        it("prefer a stack that npm run up created on the target, unless --stack is given", async () => {
            const { directory } = targetOf({ context: "prod" });
            write(path.relative(home, path.join(directory, "state/.pulumi/stacks/etcd/dev.json")), "{}");
            assert.ok(stackExists(directory));
            for (const name of ["language-nodejs", "resource-kubernetes", "resource-random", "resource-tls"]) {
                write(`bin/pulumi-${name}`, "");
            }
            assert.match((await run("status", "--context", "prod")).stderr, /stack dev of `npm run up`/);
            assert.match((await run("status", "--context", "prod", "--stack", "live")).stderr, /using stack live/);
        });

        it("explain what to do when there is no stack", async () => {
            fs.rmSync(at("name"));
            const { status, stderr } = await run("status");
            assert.equal(status, 1);
            assert.match(stderr, /found no stack to use\.[^]*pulumi: no name\n.*`pulumi stack select NAME`/);
            assert.doesNotMatch(calls(), /kubectl/);
        });
    });
});
