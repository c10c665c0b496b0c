// The command inside a Pulumi project: which cluster it takes, and how it changes the config.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "child_process";
import * as path from "path";

import { Stack } from "../../../cli/stack/stack";
import { COMPONENT_TYPE } from "../../../components/etcd-cluster/names";
import { CHECKOUT } from "../../../tools/support/paths";
import { resolveTools } from "../../../tools/toolchain";
import { useMachine } from "../../support/unit/machine";

const COMMAND = path.join(process.env.PROGRAM_UNDER_TEST ?? CHECKOUT, "cli/bin/etcd-cluster");

describe("a command without options in a project", function () {
    this.timeout(120_000);
    const machine = useMachine();

    /** The context's namespace is prod, and has a cluster. The UID of a cluster-state ConfigMap is its namespace. */
    function run(words: string, namespace: string, exported = "/bin/cat state"): string {
        const urn = `urn:pulumi:drill::etcd::${COMPONENT_TYPE}`;
        const resources = [
            { urn: `${urn}::etcd`, type: COMPONENT_TYPE, inputs: { name: "db", namespace } },
            {
                urn: `${urn}$kubernetes:core/v1:ConfigMap::etcd-formation`,
                type: "kubernetes:core/v1:ConfigMap",
                parent: `${urn}::etcd`,
                outputs: { metadata: { name: "db-formation", uid: namespace } },
            },
        ];
        machine.write("Pulumi.yaml", "name: etcd\nruntime: nodejs\n");
        machine.write("state", JSON.stringify({ deployment: { resources } }));
        machine.stub("pulumi", `case $* in *export*) ${exported} ;; config*) echo {} ;; *) echo drill ;; esac`);
        machine.stub(
            "kubectl",
            `case $* in
                *'config view'*) echo '{}' ;;
                *jsonpath*) echo prod db db ;;
                *rescue*db-formation*) echo '{"metadata":{"uid":"rescue"}}' ;;
                *unreachable*) echo 'connection refused' >&2; exit 1 ;;
                *db-formation*) echo '{"metadata":{"uid":"prod"}}' ;;
                *) echo '{"items":[]}' ;;
            esac`,
        );
        const args = [COMMAND, ...words.split(" ")];
        return spawnSync(process.execPath, args, { cwd: machine.home, encoding: "utf8" }).stderr;
    }

    it("does not choose between the stack's cluster and the context's if it can lose data", () => {
        assert.match(
            run("restore --yes", "rescue"),
            /--stack drill +for db in namespace rescue\n +-n prod +for db in namespace prod\n/,
        );
        assert.match(run("restore --yes --stack drill", "rescue"), /namespace rescue has no etcd/);
        assert.match(run("restore --yes -n prod", "rescue"), /namespace prod has no etcd/);
    });

    it("does not take the context's cluster if it cannot tell which one the stack has", () => {
        const asks = /cannot tell whether .* db in namespace prod.*\n(.*\n)*.*add: -n prod\n/;
        const failing = "echo 'the backend is down' >&2; exit 1";
        assert.match(run("restore --yes", "prod", failing), asks);
        assert.match(run("restore --yes", "prod", failing), /the backend is down/);
        assert.match(run("restore --yes", "unreachable"), asks);
        assert.match(run("restore --yes -n prod", "prod", failing), /namespace prod has no etcd/);
    });

    it("does not take it for a stack that was never updated", () => {
        assert.match(run("restore --yes", "prod", `echo '{"deployment":{}}'`), /has no etcd cluster.*\n.*add: -n prod/);
    });

    it("goes on if both are the same, and asks Pulumi nothing for a harmless command", () => {
        assert.match(run("status", "rescue"), /namespace prod has no etcd/);
        assert.deepEqual(machine.calls("pulumi"), []);
        assert.match(run("restore --yes", "prod"), /namespace prod has no etcd/);
    });
});

describe("a change inside a map that Pulumi.yaml sets for all stacks", function () {
    this.timeout(120_000);
    let pulumi: string;
    before(async () => void (pulumi = (await resolveTools(["pulumi"])).pulumi!));
    const machine = useMachine();
    const directory = process.cwd();
    afterEach(() => process.chdir(directory));

    it("keeps the map's other entries", async () => {
        const clients = { orders: { access: [{ prefix: "/orders/" }] }, shop: { access: [{ prefix: "/shop/" }] } };
        const config = { clients: { value: clients } };
        machine.write("Pulumi.yaml", JSON.stringify({ name: "etcd", runtime: "nodejs", config }));
        machine.stub("pulumi", `exec '${pulumi}' "$@"`);
        Object.assign(process.env, {
            HOME: machine.home,
            USER: "test",
            PULUMI_BACKEND_URL: `file://${machine.home}`,
            PULUMI_CONFIG_PASSPHRASE: "",
            PULUMI_SKIP_UPDATE_CHECK: "true",
        });
        process.chdir(machine.home);
        execFileSync("pulumi", ["stack", "init", "dev"], { stdio: "pipe" });
        const stack = await Stack.select("dev");
        await stack.change([["clients.orders.generations", [2, 1]]]);
        assert.deepEqual(JSON.parse((await stack.readConfig()).clients!), {
            ...clients,
            orders: { ...clients.orders, generations: [2, 1] },
        });
        assert.match(machine.printed, /copied clients from Pulumi.yaml/);
    });
});
