// The parts of the commands that need no cluster: arguments, the choice of target, confirmation, and cleanup after a
// killed run.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { createProgram } from "../../../tools/cli/program";
import { adoptPending } from "../../../tools/cli/prepare";
import { NO_KUBECTL } from "../../../cli/cluster/kubectl";
import type { Stack } from "../../../tools/cli/stack";
import { kubeconfigFor } from "../../../tools/cli/kubeconfig";
import { confirmation, INSIDE, targetOf } from "../../../tools/cli/target";
import { loadKubeConfig, parseSettings } from "../../../tools/dev-cluster/providers/kubernetes/config";
import { CHECKOUT } from "../../../tools/support/paths";
import type { Outcome } from "../../../tools/support/run";
import { allMutants } from "../../../tools/test-runner/mutations";

let directory: string;
const { KUBECONFIG } = process.env;

beforeEach(() => void (directory = fs.mkdtempSync(path.join(os.tmpdir(), "cli-"))));

afterEach(() => {
    fs.rmSync(directory, { recursive: true, force: true });
    delete process.env.KUBECONFIG;
    delete process.env[INSIDE];
    Object.assign(process.env, KUBECONFIG && { KUBECONFIG });
});

describe("a command's output", () => {
    it("reaches a slow reader completely", async function () {
        this.timeout(120_000);
        // The list is larger than a pipe's buffer.
        const pipeline =
            '"$0" --import tsx tools/cli/main.ts test mutations --list | { read -r first; sleep 1; wc -l; }';
        const rest = execFileSync("sh", ["-c", pipeline, process.execPath], { cwd: CHECKOUT, encoding: "utf8" });
        assert.equal(Number(rest) + 1, (await allMutants()).length);
    });
});

describe("the command line", () => {
    /** Parses the line, and runs nothing. */
    function typed(line: string) {
        const program = createProgram();
        const commands = program.commands.flatMap((command) => [command, ...command.commands]);
        commands.forEach((command) => command.action(() => {}));
        [program, ...commands].forEach((command) => command.exitOverride().configureOutput({ writeErr: () => {} }));
        program.parse(line.split(" "), { from: "user" });
        return program.commands.find((command) => command.name() === program.args[0])!;
    }

    it("passes everything after the program name in `shell` to that program", () => {
        const shell = typed("shell --context mine kubectl get events -A --context other");
        assert.deepEqual(shell.opts(), { context: "mine" });
        assert.deepEqual(shell.args, ["kubectl", "get", "events", "-A", "--context", "other"]);
    });

    it("refuses to go on without an option that npm has consumed whole", () => {
        process.env.npm_config_context = "mine";
        try {
            assert.throws(() => typed("down"), /npm has taken --context/);
        } finally {
            delete process.env.npm_config_context;
        }
    });

    it("refuses what it would have to ignore, such as the value of an option that npm has consumed", () => {
        assert.throws(() => typed("down mine"), /too many arguments/);
        assert.throws(() => typed("test all cluster/tls"), /too many arguments/);
        assert.throws(() => typed("test --grep tls all"), /put the options after all/);
        assert.throws(() => typed("down --stack prod"), /unknown option/);
        assert.throws(() => typed("test --jobs 2"), /unknown option/);
        for (const jobs of ["", "0", "-1", "1.5", "many"]) {
            assert.throws(() => typed(`test all --jobs=${jobs}`), /must be a whole number/, jobs);
        }
        assert.throws(() => typed("test all --file tls,"), /must be parts of paths/);
        assert.throws(() => typed("down --kind --context mine"), /cannot be used with/);
        assert.throws(() => typed("status --stack="), /--stack needs a name/);
    });
});

describe("a user's own cluster", () => {
    const own = { context: "it's: mine", server: "https://mine.example", kubeconfig: "" };

    it("is selected for every program that reads KUBECONFIG, whatever the current context is", () => {
        const kubeconfig = path.join(directory, "config");
        const names = [own.context, "elsewhere"];
        const text = JSON.stringify({
            "current-context": "elsewhere",
            clusters: names.map((name) => ({ name, cluster: { server: `https://${name.slice(-4)}.example` } })),
            contexts: names.map((name) => ({ name, context: { cluster: name, user: "u" } })),
            users: [{ name: "u", user: {} }],
        });
        fs.writeFileSync(kubeconfig, text);
        // As in kubectl, a missing file is skipped, and the first file that defines a name wins.
        fs.writeFileSync(`${kubeconfig}-2`, text.replaceAll(".example", ".invalid"));
        process.env.KUBECONFIG = [`${kubeconfig}-missing`, kubeconfig, `${kubeconfig}-2`].join(path.delimiter);
        const target = targetOf({ context: own.context });
        process.env.KUBECONFIG = kubeconfigFor(target.own!, path.join(directory, "stack"));
        assert.equal(loadKubeConfig(parseSettings({})).getCurrentCluster()?.server, own.server);
        assert.equal(fs.readFileSync(kubeconfig, "utf8"), text);
    });

    it("cannot be chosen inside the local cluster's shell", () => {
        process.env.KUBECONFIG = path.join(directory, "local");
        process.env[INSIDE] = "yes";
        assert.throws(() => targetOf({ context: own.context }), /shell of the local cluster.* `exit` first/);
    });

    it("needs confirmation at a terminal, unless --yes is given", () => {
        const { isTTY } = process.stdin;
        try {
            process.stdin.isTTY = true;
            assert.deepEqual(confirmation({ directory, own }, {}), []);
            assert.deepEqual(confirmation({ directory, own }, { yes: true }), ["--yes"]);
            assert.deepEqual(confirmation({ directory }, {}), ["--yes"]);
            process.stdin.isTTY = false;
            assert.deepEqual(confirmation({ directory, own }, {}), ["--yes"]);
        } finally {
            process.stdin.isTTY = isTTY;
        }
    });
});

describe("an object that a killed run was creating", () => {
    const urn = "urn:pulumi:dev::etcd::kubernetes:core/v1:Service::client";
    const resource = { urn, type: "kubernetes:core/v1:Service", inputs: { metadata: { name: "a", namespace: "b" } } };
    const state = { deployment: { resources: [], pending_operations: [{ type: "creating", resource }] } };

    /** Runs the adoption with this kubectl. Returns the resources that it imported into the state. */
    async function adopted(
        kubectl: (...args: string[]) => Promise<Outcome>,
        exported: object = state,
    ): Promise<{ id: string }[] | undefined> {
        let imported: { id: string }[] | undefined;
        const read = async (...args: string[]) => {
            if (args[1] === "import") {
                const text = fs.readFileSync(args[3]!, "utf8");
                imported = (JSON.parse(text) as { deployment: { resources: { id: string }[] } }).deployment.resources;
            }
            return JSON.stringify(exported);
        };
        await adoptPending({ directory, read, kubectl } as unknown as Stack);
        return imported;
    }

    it("is adopted if it exists, and forgotten if not", async () => {
        const existing = await adopted(async () => ({ status: 0, stdout: "service/a\n", stderr: "" }));
        assert.deepEqual(existing, [{ ...resource, id: "b/a" }]);
        const absent = async (...args: string[]) => ({
            status: args.includes("--ignore-not-found") ? 0 : 1,
            stdout: "",
            stderr: 'services "a" not found',
        });
        assert.deepEqual(await adopted(absent), []);
    });

    it("is forgotten if a later update has recorded it, or if its provider or a dependency is gone", async () => {
        const exists = async () => ({ status: 0, stdout: "service/a\n", stderr: "" });
        const count = async (resources: object[], more: object) => {
            const pending_operations = [{ type: "creating", resource: { ...resource, ...more } }];
            return (await adopted(exists, { deployment: { resources, pending_operations } }))!.length;
        };
        const provider = { urn: "provider", id: "new" };
        assert.equal(await count([provider], { provider: "provider::new" }), 2);
        assert.equal(await count([provider], { provider: "provider::old" }), 1);
        assert.equal(await count([provider], { dependencies: ["deleted"] }), 1);
        assert.equal(await count([resource], {}), 1);
    });

    it("stays pending if its existence cannot be checked", async () => {
        const refused = async () => ({ status: 1, stdout: "", stderr: "connection refused" });
        await assert.rejects(adopted(refused), /cannot check whether Service b\/a exists: connection refused/);
        await assert.rejects(
            adopted(() => Promise.reject(new Error(NO_KUBECTL))),
            /kubectl is not on PATH; install it/,
        );
        assert.deepEqual(fs.readdirSync(directory), []);
    });
});
