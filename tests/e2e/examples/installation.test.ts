// An empty TypeScript project with the newest Pulumi SDKs installs the package, from the tarball or from a git tag.
// A YAML project adds the Pulumi package from the same tag.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";
import { createInterface } from "readline";
import { promisify } from "util";

import { credentials } from "@grpc/grpc-js";
import { AnalyzerClient } from "@pulumi/pulumi/proto/analyzer_grpc_pb";
import type { AnalyzerInfo } from "@pulumi/pulumi/proto/analyzer_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { parse, stringify } from "yaml";

import { packageVersion, readManifest } from "../../../cli/support/version";
import { policies } from "../../../stacks/policy/policies";
import { CHECKOUT } from "../../../tools/support/paths";
import { collect, must } from "../../../tools/support/run";
import { find } from "../../../tools/toolchain/packages";
import { secretOf } from "../../support/e2e/application-secret";
import { kubectl } from "../../support/e2e/kubectl";
import { createTeam } from "../../support/e2e/team";
import { serveRepository, type GitServer } from "../../support/git-server";
import { runbook } from "../../support/runbook";
import { assertSdkInternalsWork } from "../../support/sdk-internals";
import { login, put } from "../../support/shell/client";
import { trust } from "../../support/trust";

const PACKAGE = "node_modules/etcd-cluster";

interface Lockfile {
    packages: Record<string, { dependencies?: object; peerDependencies?: object }>;
}

const projectOf = (source: string): string => path.join(process.env.TEST_USER_PROJECTS!, source);

/** Starts a policy pack as the language host does, which the stand-in host cannot, and returns its rules' names. */
async function rulesOf(pack: string): Promise<string[]> {
    const runner = require.resolve("@pulumi/pulumi/cmd/run-policy-pack", { paths: [pack] });
    const child = spawn(process.execPath, [runner, "", pack], { cwd: pack, stdio: ["ignore", "pipe", "inherit"] });
    try {
        const lines = createInterface(child.stdout);
        const [port] = (await Promise.race([once(lines, "line"), once(lines, "close")])) as [string?];
        assert.match(port ?? "no output", /^\d+$/);
        const client = new AnalyzerClient(`127.0.0.1:${port}`, credentials.createInsecure());
        const info = await promisify<Empty, AnalyzerInfo>(client.getAnalyzerInfo.bind(client))(new Empty());
        client.close();
        return info.getPoliciesList().map((policy) => policy.getName());
    } finally {
        child.kill();
    }
}

describe("the npm package", function () {
    this.timeout(900_000);

    it("finds the undeclared parts that it uses in the newest SDK", () => assertSdkInternalsWork(projectOf("tarball")));

    for (const source of ["tarball", "git"]) {
        it(`from ${source} adds no compiler and no second copy of a Pulumi SDK`, () => {
            const lockfile = fs.readFileSync(path.join(projectOf(source), "package-lock.json"), "utf8");
            const { packages } = JSON.parse(lockfile) as Lockfile;
            const sdks = ["kubernetes", "policy", "pulumi", "random", "tls"].map((name) => `@pulumi/${name}`);
            assert.deepEqual(
                Object.keys(packages).filter((name) => /\/(@pulumi\/[^/]+|@swc\/[^/]+|ts-node|typescript)$/.test(name)),
                // typescript is the project's own.
                [...sdks, "typescript"].map((name) => `node_modules/${name}`),
            );
            const { dependencies, peerDependencies } = packages[PACKAGE]!;
            assert.ok(!("typescript" in { ...dependencies, ...peerDependencies }));
        });

        it(`from ${source} has a policy pack that serves every rule`, async () => {
            const pack = path.join(projectOf(source), PACKAGE, "dist/stacks/policy");
            assert.match(fs.readFileSync(path.join(pack, "PulumiPolicy.yaml"), "utf8"), /^main: index\.js$/m);
            assert.deepEqual((await rulesOf(pack)).sort(), policies.map(({ name }) => name).sort());
        });
    }

    it("has the same files from both sources, including the README", () => {
        const filesOf = (source: string): string[] =>
            fs.readdirSync(path.join(projectOf(source), PACKAGE), { recursive: true, encoding: "utf8" }).sort();
        assert.deepEqual(filesOf("git"), filesOf("tarball"));
        assert.ok(filesOf("git").includes("README.md"));
    });

    it("has every example and page that its manual links to", () => {
        const root = path.join(projectOf("tarball"), PACKAGE);
        const pages = fs
            .readdirSync(root, { recursive: true, encoding: "utf8" })
            .filter((file) => file.endsWith(".md"));
        const targets = pages.flatMap((page) =>
            [...fs.readFileSync(path.join(root, page), "utf8").matchAll(/\]\(([^):#]+)[#)]/g)].map(([, target]) =>
                path.join(path.dirname(page), target!),
            ),
        );
        assert.ok(targets.includes("examples/deployer-role.yaml"));
        const forUsers = targets.filter((target) => !/^(tests|tools|components)\/|^CONTRIBUTING/.test(target));
        assert.deepEqual(
            forUsers.filter((target) => !fs.existsSync(path.join(root, target))),
            [],
        );
    });

    it("packs an archiver that runs without the package", async () => {
        const bundle = `require("./${PACKAGE}/dist/components/etcd-cluster/resources/backup/archiver-bundle").bundle()["archiver/main.js"]`;
        const program = path.join(process.env.TEST_USER_PROJECTS!, "archiver.js");
        fs.writeFileSync(program, await must([process.execPath, "--print", bundle], { cwd: projectOf("tarball") }));
        const { stderr } = await collect([process.execPath, program, "resolve", "nonsense"], { env: {} });
        assert.match(stderr, /^error: nonsense is neither/);
    });

    it("has type declarations that need no other package", async () => {
        await must([process.execPath, "node_modules/typescript/bin/tsc", "--noEmit"], { cwd: projectOf("git") });
    });

    it("creates a cluster from the git install, in which the tarball install changes nothing", async () => {
        const namespace = "installation";
        const state = fs.mkdtempSync(path.join(process.env.TEST_USER_PROJECTS!, "state-"));
        const env = {
            ...process.env,
            KUBECONFIG: await createTeam(namespace),
            PULUMI_BACKEND_URL: `file://${state}`,
            PULUMI_CONFIG_PASSPHRASE: "test",
        };
        const pulumi = (source: string, ...args: string[]): Promise<string> =>
            must(["pulumi", ...args, "--stack", "test", "--non-interactive"], { cwd: projectOf(source), env });
        try {
            await pulumi("git", "stack", "init");
            await pulumi("git", "config", "set", "namespace", namespace);
            await pulumi("git", "config", "set", "replicas", "1");
            await pulumi("git", "up", "--yes", "--skip-preview");

            const name = "infra-etcd-cluster";
            const secret = await secretOf({ namespace, name }, "orders");
            trust(`${namespace}/${name}`, secret["ca.crt"]);
            const token = await login(secret.endpoint, secret.password, undefined, secret.username);
            await put(secret.endpoint, "/orders/1", "paid", token);

            const bin = path.join(projectOf("tarball"), "node_modules/.bin");
            const installed = { cwd: projectOf("tarball"), env: { ...env, PATH: `${bin}:${process.env.PATH}` } };
            assert.match(await must(["etcd-cluster", "doctor", "-n", namespace], installed), /is healthy|serves, but/);
            const get = ["etcdctl", "-n", namespace, "--", "get", "/orders/1"];
            assert.match(await must(["kubectl", "etcd-cluster", ...get], installed), /paid/);

            const config = "Pulumi.test.yaml";
            fs.copyFileSync(path.join(projectOf("git"), config), path.join(projectOf("tarball"), config));
            await pulumi("tarball", "preview", "--expect-no-changes");
        } finally {
            await kubectl("delete", "namespace", namespace, "--wait=false");
        }
    });
});

/** `pulumi package add` would download each provider that its home lacks, even one that is on PATH. */
function linkProviders(home: string): void {
    for (const provider of ["kubernetes", "random", "tls"]) {
        const version = readManifest().devDependencies[`@pulumi/${provider}`]!;
        const directory = `plugins/resource-${provider}-v${version}`;
        const program = `pulumi-resource-${provider}`;
        const source = find(program) ?? path.join(process.env.PULUMI_HOME!, directory, program);
        fs.mkdirSync(path.join(home, directory), { recursive: true });
        fs.symlinkSync(source, path.join(home, directory, program));
    }
}

describe("the Pulumi package", function () {
    this.timeout(900_000);
    this.bail(true);
    let server: GitServer;
    let options: { cwd: string; env: NodeJS.ProcessEnv };

    before(async () => {
        const work = fs.mkdtempSync(projectOf("yaml-"));
        server = await serveRepository(projectOf("repository"), work);
        const env = {
            ...process.env,
            SSL_CERT_FILE: server.caFile,
            // The npm install from the git tag has put the same locked packages into npm's cache.
            npm_config_offline: "true",
            PULUMI_HOME: path.join(work, "home"),
            PULUMI_BACKEND_URL: `file://${work}`,
            PULUMI_CONFIG_PASSPHRASE: "test",
        };
        linkProviders(env.PULUMI_HOME);
        options = { cwd: path.join(work, "project"), env };
        fs.mkdirSync(options.cwd);
    });
    after(() => server.close());

    it("is added from a git tag by the manual's command", async () => {
        const file = path.join(options.cwd, "Pulumi.yaml");
        const example = parse(fs.readFileSync(path.join(CHECKOUT, "examples/yaml/Pulumi.yaml"), "utf8"));
        fs.writeFileSync(file, stringify({ ...example, packages: undefined }));

        const [printed] = runbook("YAML, Python, Go and other languages", "docs/component.md");
        const command = printed!
            .replace("github.com/OWNER/REPOSITORY", server.source)
            .replace("X.Y.Z", packageVersion());
        await must(["sh", "-c", command], options);

        const { packages } = parse(fs.readFileSync(file, "utf8"));
        assert.equal(packages["etcd-cluster"], `${server.source}/components@v${packageVersion()}`);
    });

    it("previews a cluster from that tag", async () => {
        const namespace = "package-add";
        const env = { ...options.env, KUBECONFIG: await createTeam(namespace) };
        const pulumi = (...args: string[]): Promise<string> =>
            must(["pulumi", ...args, "--stack", "test", "--non-interactive"], { ...options, env });
        try {
            await pulumi("stack", "init");
            await pulumi("config", "set", "namespace", namespace);
            assert.match(await pulumi("preview"), /\+ +kubernetes:apps\/v1:StatefulSet /);
        } finally {
            await kubectl("delete", "namespace", namespace, "--wait=false");
        }
    });
});
