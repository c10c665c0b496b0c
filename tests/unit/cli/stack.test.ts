// What the command takes from a stack's state, and how it prints commands for that stack.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { locateConfigured, locateInState, type Location } from "../../../cli/stack/location";
import { adaptCommands } from "../../../cli/stack/printed";
import { Stack } from "../../../cli/stack/stack";
import { State, type Resource } from "../../../cli/stack/state";
import { COMPONENT_TYPE, OWN_TARGETS, REFRESHING_UPDATE } from "../../../components/etcd-cluster/names";
import { DESCRIPTION_FILE } from "../../../stacks/records";
import { waitFor } from "../../support/shell/wait";

const resource = (type: string, name: string, more: Partial<Resource> = {}): Resource => ({
    urn: `urn:pulumi:dev::etcd::${more.parent ? `${COMPONENT_TYPE}$` : ""}${type}::${name}`,
    type,
    ...more,
});
const stateOf = (...resources: Resource[]) => new State(JSON.stringify({ deployment: { resources } }));

describe("a stack's state", () => {
    const component = resource(COMPONENT_TYPE, "etcd");
    const child = resource("kubernetes:core/v1:ConfigMap", "etcd-formation", { parent: component.urn });
    const eks = resource("eks:index:Cluster", "main");

    it("does not count a child that the program has added as the component's", () => {
        const bucket = resource("aws:s3/bucket:Bucket", "etcd-backups", { parent: component.urn });
        const policy = resource("aws:iam/policy:Policy", "backups", { dependencies: [bucket.urn] });
        const state = stateOf(eks, component, child, bucket, policy);
        assert.deepEqual(state.own(), [component, child]);
        assert.deepEqual(state.dependents, [bucket, policy]);
        assert.notEqual(state.printedTargets(), OWN_TARGETS);
    });

    it("gives exact targets if the pattern would match a second cluster", () => {
        assert.equal(stateOf(eks, component, child).printedTargets(), OWN_TARGETS);
        const beside = (name: string) => {
            const second = resource(COMPONENT_TYPE, name);
            return stateOf(
                component,
                child,
                second,
                resource(child.type, `${name}-formation`, { parent: second.urn }),
            ).printedTargets();
        };
        assert.match(beside("orders"), /EtcdCluster\$\*\*::etcd-\*'$/);
        assert.equal(beside("etcd-2"), `--target ${component.urn} --target '${child.urn}'`);
    });
});

describe("the kubeconfig of a stack's provider", () => {
    const KUBECONFIG = { clusters: [{ name: "a" }], users: [{ user: { token: "t" } }] };
    const SECRET = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };

    function stateWith(name: string, kubeconfig: unknown): State {
        const inputs = { kubeconfig } as Resource["inputs"];
        const provider = resource("pulumi:providers:kubernetes", name, { id: "1", inputs });
        const component = resource(COMPONENT_TYPE, "etcd", { inputs: { name: "db", namespace: "apps" } });
        const owned = { parent: component.urn, provider: `${provider.urn}::1` };
        return stateOf(provider, component, resource("kubernetes:core/v1:ConfigMap", "etcd-formation", owned));
    }

    const located = async (state: State) => (await locateInState(await Stack.select("dev"), state, {})).provider;

    it("may be an object, also with a secret in it", async () => {
        const withToken = (token: object) => ({ ...KUBECONFIG, users: [{ user: { token: { ...SECRET, ...token } } }] });
        for (const kubeconfig of [KUBECONFIG, withToken({ plaintext: '"t"' })]) {
            assert.equal((await located(stateWith("main", kubeconfig))).kubeconfig, JSON.stringify(KUBECONFIG));
        }
        assert.ok(stateWith("main", withToken({ ciphertext: "x" })).needsSecrets);
    });

    describe("from a Pulumi ESC environment", () => {
        const { PATH } = process.env;
        let directory: string;

        /** Like Pulumi, this one computes the value only with --open or --show-secrets. */
        function installPulumi(whenOpened: string): void {
            const script = `#!/bin/sh
case "$*" in
    *--open* | *--show-secrets*) ${whenOpened} ;;
    *) echo '{ "kubernetes:kubeconfig": { "value": "[unknown]" } }' ;;
esac`;
            fs.writeFileSync(path.join(directory, "pulumi"), script, { mode: 0o755 });
        }

        beforeEach(() => {
            directory = fs.mkdtempSync(path.join(os.tmpdir(), "pulumi-"));
            process.env.PATH = [directory, PATH].join(path.delimiter);
        });
        afterEach(() => {
            process.env.PATH = PATH;
            fs.rmSync(directory, { recursive: true });
        });

        it("is opened", async () => {
            installPulumi(`echo '{ "kubernetes:kubeconfig": { "value": "/opened" } }'`);
            assert.equal((await located(stateWith("default", "/recorded"))).kubeconfig, "/opened");
        });

        it("is that of the last update if the user may not open it", async () => {
            installPulumi("exit 1");
            assert.equal((await located(stateWith("default", "/recorded"))).kubeconfig, "/recorded");
        });
    });
});

describe("a stack of format 7 whose pin a refused pulumi destroy has deleted", () => {
    it("is still located by its recorded cluster state and provider", async () => {
        const place = { name: "db", namespace: "apps" };
        const provider = resource("pulumi:providers:kubernetes", "main", { id: "1", inputs: { context: "prod" } });
        const component = resource(COMPONENT_TYPE, "etcd", { inputs: place });
        const clusterState = resource("kubernetes:core/v1:ConfigMap", "etcd-formation", {
            parent: component.urn,
            provider: `${provider.urn}::1`,
            outputs: { metadata: { name: "db-formation", uid: "u1" } },
        });
        const stack = {
            withLayout: (layout: object) => ({ layout }),
            preview: async (_: string[], env: Record<string, string>) => {
                fs.writeFileSync(
                    env[DESCRIPTION_FILE]!,
                    JSON.stringify({ ...place, provider: {}, configNamespace: "etcd" }),
                );
                return { status: 1 };
            },
        } as unknown as Stack;
        const location = (await locateConfigured(stack, stateOf(provider, component, clusterState)))!;
        assert.deepEqual(
            [location.uid, location.provider.context, location.isConfigured, location.stack.layout],
            ["u1", "prod", true, { configNamespace: "etcd" }],
        );
    });
});

describe("a printed Pulumi command", () => {
    const stack = { name: "prod", layout: { configNamespace: "db", argumentKeys: ["version"] } };
    const adapted = (text: string) =>
        adaptCommands(text, { stack, isConfigured: true, targets: "--target '$1'" } as Location);

    it("names the stack, the config namespace and the targets", () => {
        for (const [text, expected] of Object.entries({
            "pulumi config set --path a.b 1 && pulumi up":
                "pulumi config set --stack prod --path db:a.b 1 && pulumi up --stack prod",
            "pulumi config rm stack:procedure": "pulumi config rm --stack prod stack:procedure",
            "Run: pulumi config rm tls --stack prod": "Run: pulumi config rm db:tls --stack prod",
            [REFRESHING_UPDATE]: "pulumi up --stack prod --refresh --target '$1'",
            "pulumi up failed. If no pulumi up is running": "pulumi up failed. If no pulumi up is running",
        })) {
            assert.equal(adapted(text), expected);
            assert.equal(adapted(expected), expected);
        }
    });

    it("says when the program passes the key as an argument", () => {
        assert.match(adapted("pulumi config set version 3.6.18"), /# in your program, change the argument version/);
    });
});

describe("the file with a stack's kubeconfig", () => {
    for (const hasProc of new Set([fs.existsSync("/proc/self/fd"), false])) {
        it(`is gone after a kill, ${hasProc ? "with" : "without"} /proc`, async () => {
            const script = `console.log(require(process.argv[1]).createPrivateFile("secret", ${hasProc})); process.stdin.resume()`;
            const args = ["--require", "tsx/cjs", "-e", script, require.resolve("../../../cli/support/private-file")];
            const command = spawn(process.execPath, args);
            const file = String(await once(command.stdout, "data")).trim();
            try {
                assert.equal(fs.readFileSync(file, "utf8"), "secret");
                assert.equal(fs.statSync(file).mode & 0o077, 0);
                assert.equal(fs.statSync(file).nlink, hasProc ? 0 : 1);
            } finally {
                command.kill("SIGKILL");
            }
            await waitFor("the file to be gone", () => !fs.existsSync(file));
        });
    }
});
