// A stack's configuration file as people write it, through the real CLI.
import assert from "node:assert/strict";
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../../../tools/support/paths";
import { PLUGINS } from "../../support/e2e/engine";
import { EtcdStack } from "../../support/e2e/stack";

const CONFIG = `config:
  etcd:clientNamespaces: apps
  etcd:clientServiceType: nodeport
  etcd:replicas: three
  etcd:auth: yes
  etcd:tls: false
  etcd:storageclass: fast
  etcd:initialClusterToken: 0123
  etcd:podLabels: { release: 1.10, quoted: "1.10" }
  pulumi-etcd:tls: "off"
`;

describe("a stack's configuration file", () => {
    let project: string;

    before(() => {
        project = fs.mkdtempSync(path.join(os.tmpdir(), "settings-test-"));
        for (const name of [
            "Pulumi.yaml",
            "index.ts",
            "stacks",
            "package.json",
            "tsconfig.json",
            "tsconfig.pulumi.json",
        ]) {
            fs.cpSync(path.join(CHECKOUT, name), path.join(project, name), { recursive: true });
        }
        for (const name of ["components", "node_modules"]) {
            fs.symlinkSync(path.join(CHECKOUT, name), path.join(project, name));
        }
    });

    after(() => fs.rmSync(project, { recursive: true, force: true }));

    function pulumi(...args: string[]): { status: number | null; text: string } {
        const env = {
            PATH: `${PLUGINS}${path.delimiter}${process.env.PATH}`,
            HOME: project,
            KUBECONFIG: path.join(project, "no-kubeconfig"),
            PULUMI_BACKEND_URL: `file://${project}`,
            PULUMI_CONFIG_PASSPHRASE: "test",
            PULUMI_SKIP_UPDATE_CHECK: "true",
            PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
        };
        const { status, stdout, stderr } = spawnSync("pulumi", [...args, "--non-interactive"], {
            cwd: project,
            env,
            encoding: "utf8",
        });
        return { status, text: stdout + stderr };
    }

    it("is read in any spelling, with all problems in one error and warnings for what YAML or a prefix hides", () => {
        const created = pulumi("stack", "init", "test");
        assert.equal(created.status, 0, created.text);
        fs.appendFileSync(path.join(project, "Pulumi.test.yaml"), CONFIG);
        const { status, text } = pulumi("preview");
        assert.notEqual(status, 0, text);
        for (const expected of [
            "has 3 problems:",
            "There is no such setting: did you mean storageClass?",
            'replicas is "three"; allowed: an integer from 1 to 9',
            'clientNamespaces is ["apps"]. It would block the external clients of a NodePort Service.',
            "warning: pulumi-etcd:tls is ignored, because settings have the prefix etcd. Rename it to etcd:tls",
            'warning: initialClusterToken: YAML reads the unquoted 0123 as 83. Quote it: "0123"',
            'warning: podLabels.release: YAML reads the unquoted 1.10 as 1.1. Quote it: "1.10"',
        ]) {
            assert.ok(text.includes(expected), `${expected}\n${text}`);
        }
        assert.doesNotMatch(text, /podLabels\.quoted/);
    });
});

describe("a value that YAML converts", () => {
    it("is refused when it is new, and stays when it is in effect", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            const file = stack.environment.PULUMI_OPTION_CONFIG_FILE!;
            const config = fs.readFileSync(file, "utf8");
            const write = (...lines: string[]) =>
                fs.writeFileSync(file, config + lines.map((line) => `  etcd:${line}\n`).join(""));

            write("rootPassword: 012345670123");
            const first = await stack.up();
            assert.match(first.text, /refused, nothing was changed:\s+rootPassword has no quotes/);
            assert.equal(await stack.kubectl("get", "statefulsets,secrets", "--output=name"), "");

            write('rootPassword: "1402433619"');
            await stack.upped();
            // Earlier formats have no record, and accepted the unquoted password.
            const state = JSON.parse(await stack.exported(), (key, value: unknown) =>
                key === "yamlConversions" ? undefined : value,
            ) as object;
            await stack.imported(JSON.stringify(state));
            write("rootPassword: 012345670123");
            await stack.upped();
            assert.doesNotMatch(await stack.exported(), /1402433619/);

            write("rootPassword: 012345670123", "podLabels: { release: 1.10 }");
            const { text } = await stack.preview();
            assert.match(text, /refused, nothing was changed:\s+podLabels\.release: YAML reads the unquoted 1\.10/);
        }));
});
