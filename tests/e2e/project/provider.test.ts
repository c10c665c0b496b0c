// A program with its own resources, two clusters, and a provider whose kubeconfig is a secret Output.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { exits } from "../../support/e2e/cli";
import {
    createOwnStack,
    emptyDirectory,
    nextStep,
    recorded,
    withoutKubeconfig,
    writeProgram,
} from "../../support/e2e/own-project";
import { changed, type EtcdStack } from "../../support/e2e/stack";
import { runbook } from "../../support/runbook";
import { waitFor } from "../../support/shell/wait";

/** The password stands for a cloud's cluster: its output is unknown in a preview that creates or replaces it. */
const program = ({ generation = 1, path = "", second = "" } = {}) => `
const cloud = new random.RandomPassword("etcd-root-password", { length: 20, special: false, keepers: { n: "${generation}" } });
const provider = new k8s.Provider("main", {
    kubeconfig: cloud.result.apply((text) => kubeconfig.replace(/https:[^"]+/, "$&${path}") + "\\n# " + text),
    clusterIdentifier: "main",
});
const own = new k8s.core.v1.ConfigMap("own", { metadata: { name: "own", namespace }, data: { a: "b" } }, { provider });
const etcd = etcdStack({ args: { namespace, storageSize: "1Gi" }, configNamespace: "db" }, { provider });
${second}
export = etcd.outputs;
`;
const second = (name: string) =>
    `new EtcdCluster("etcd-2", { name: "${name}", namespace, replicas: 1 }, { provider });`;

const pinOf = async (stack: EtcdStack): Promise<string> => (await recorded(stack, "etcd")).inputs.kubernetesCluster;

describe("a program that also provides the Kubernetes cluster", function () {
    let stack: EtcdStack;
    let temporary: string;
    const run = (line: string, code = 0) => exits(code, stack, line);

    before(async () => {
        temporary = emptyDirectory();
        stack = withoutKubeconfig(await createOwnStack());
        await run("pulumi config set db:replicas 1");
    });
    after(() => stack.remove());

    it("refuses two clusters of the same name at preview", async () => {
        writeProgram(stack, program({ second: second(stack.name) }));
        assert.match(await run("pulumi preview || exit 1", 1), /etcd and etcd-2 both have the name .* argument name/);
    });

    it("creates the cluster although the first preview does not know the kubeconfig", async () => {
        writeProgram(stack, program());
        assert.doesNotMatch(await run("pulumi up"), /not pinned|checks are skipped/);
        assert.match(await pinOf(stack), /^ca:/);
    });

    it("is reached by --stack, which leaves no kubeconfig behind", async () => {
        assert.match(await run(`TMPDIR=${temporary} etcd-cluster status --stack test`), /1 of 1 Ready/);
        assert.deepEqual(fs.readdirSync(temporary), []);
    });

    it("prints a kubectl command that reaches it too", async () => {
        await stack.kubectl("scale", "statefulset", stack.name, "--replicas=0");
        await stack.kubectl("wait", "--for=delete", `pod/${stack.name}-0`, "--timeout=3m");
        const next = nextStep(await run("etcd-cluster doctor --stack test", 4));
        assert.match(next, /scale statefulset/);
        await run(`unset PULUMI_STACK; pulumi stack unselect; ${next}`);
        await stack.kubectl(
            "wait",
            "--for=jsonpath={.status.readyReplicas}=1",
            `statefulset/${stack.name}`,
            "--timeout=3m",
        );
    });

    it("prints a repair that refreshes none of the program's other resources", async () => {
        await stack.kubectl("delete", "configmap/own", `statefulset/${stack.name}`);
        const next = nextStep(await run("etcd-cluster doctor --stack test", 4));
        assert.match(next, /--refresh/);
        await run(`unset PULUMI_STACK; ${next}`);
        await waitFor("a healthy cluster", () => run("etcd-cluster doctor --stack test"), {
            limit: 180,
            interval: 3000,
        });
        assert.equal(await stack.kubectl("get", "configmap/own", "--ignore-not-found"), "");
        assert.ok(await recorded(stack, "own"));
        assert.deepEqual(changed(await stack.preview()), {});
    });

    it("refuses a procedure that must change an argument, before its first step", async () => {
        const before = await run("pulumi config");
        assert.match(await run("etcd-cluster migrate storage --size 2Gi", 3), /must change storageSize/);
        assert.equal(await run("pulumi config"), before);
    });

    it("rotates the root password, and not the program's password of the same name", async () => {
        const cloudPassword = async () => /# (\w{20})/.exec(await stack.exported("--show-secrets"))![1];
        const cloudBefore = await cloudPassword();
        const before = (await stack.outputs()).rootPassword;
        await run("etcd-cluster rotate root-password");
        assert.notEqual((await stack.outputs()).rootPassword, before);
        assert.equal(await cloudPassword(), cloudBefore);
    });

    it("keeps every object when the kubeconfig changes, and finds each of two clusters by name", async () => {
        const uids = () =>
            stack.kubectl("get", "pod,statefulset", "-l", `app=etcd,k8s-app=${stack.name}`, "-o", "jsonpath={..uid}");
        const before = await uids();
        writeProgram(stack, program({ generation: 2, second: second("sessions") }));
        await run("pulumi up");
        assert.equal(await uids(), before);
        assert.match(await run("etcd-cluster status --stack test", 2), /several etcd clusters[^]*--name sessions/);
        for (const name of [stack.name, "sessions"]) {
            assert.match(await run(`etcd-cluster status --stack test --name ${name}`), new RegExp(`^${name}-0 `, "m"));
        }
        assert.match(await run("etcd-cluster rotate ca --name sessions", 4), /Change these arguments/);
    });

    it("refuses a kubeconfig that leads to another cluster", async () => {
        writeProgram(stack, program({ generation: 2, path: "/other", second: second("sessions") }));
        assert.match(await run("pulumi preview || exit 1", 1), /this stack is on the Kubernetes cluster/);
    });

    it("destroys only one of two clusters with the manual's command", async () => {
        await run(runbook("Destroy and recreate")[0]!);
        assert.equal(await stack.kubectl("get", "statefulset", "-o", "name"), "statefulset.apps/sessions");
        assert.equal(await recorded(stack, "etcd"), undefined);
    });
});

describe("a YAML program with an explicit provider", () => {
    let stack: EtcdStack;
    before(async () => void (stack = withoutKubeconfig(await createOwnStack())));
    after(() => stack.remove());

    async function preview(settings: object, names = ["etcd"]) {
        const cluster = {
            type: "etcd-cluster:EtcdCluster",
            properties: { namespace: stack.namespace, replicas: 1 },
            options: { providers: ["${main}"] },
        };
        const project = {
            name: "tarball",
            runtime: "yaml",
            packages: { "etcd-cluster": path.join(CHECKOUT, "components") },
            resources: {
                main: {
                    type: "pulumi:providers:kubernetes",
                    properties: { kubeconfig: stack.kubeconfig, ...settings },
                },
                ...Object.fromEntries(names.map((name) => [name, cluster])),
            },
        };
        fs.writeFileSync(path.join(stack.project!, "Pulumi.yaml"), JSON.stringify(project));
        return (await stack.preview()).text;
    }

    it("refuses two clusters of the same name", async () => {
        assert.match(await preview({}, ["orders", "users"]), /orders and users both have the name/);
    });

    it("runs the checks through that provider", async () => {
        await stack.kubectl("create", "configmap", `${stack.name}-formation`);
        const [{ name }] = JSON.parse(fs.readFileSync(stack.kubeconfig, "utf8")).clusters;
        assert.match(await preview({ cluster: name }), /this component is new, but .* exists already/);
    });
});
