/** `init`: writes a Pulumi project that depends on this package. */
import * as fs from "fs";
import * as path from "path";

import type { Command } from "commander";

import type { Selection } from "../../cluster/cluster";
import { described } from "../../command-line";
import { packageVersion } from "../../support/version";
import { Refusal, UsageError } from "../../terminal/errors";
import { print, quoted, log, type OutputOptions } from "../../terminal/output";
import { projectFiles } from "./files";
import { packRunningCode } from "./tarball";

interface InitOptions extends Selection, OutputOptions {
    git?: string;
}

/** The project's name prefixes its config keys, so it must not be the prefix of other keys. */
const TAKEN_NAMES = ["pulumi", "kubernetes", "random", "tls", "stack"];

export function addInit(program: Command): void {
    described(
        program,
        "init",
        "Writes a Pulumi project that uses this package. It overwrites nothing. The project is named after its directory, or by --name.",
        ["init ../platform-etcd", "init ../platform-etcd --name etcd"],
    )
        .argument("<directory>")
        .option("--git <url>", "depend on this git URL, with #COMMIT or #TAG, instead of a tarball in the project")
        .action(function (this: Command, directory: string) {
            init(directory, this.optsWithGlobals<InitOptions>());
        });
}

function init(directory: string, options: InitOptions): void {
    const name = projectName(directory, options.name);
    const tarball = `etcd-cluster-${packageVersion()}.tgz`;
    const texts = projectFiles(name, options.git === undefined ? `file:${tarball}` : gitSource(options.git));
    const files = new Map<string, Buffer>(Object.entries(texts).map(([file, text]) => [file, Buffer.from(text)]));
    refuseToOverwrite(directory, files);
    if (options.git === undefined) {
        log("- packing etcd-cluster");
        files.set(tarball, packRunningCode());
        refuseToOverwrite(directory, files);
    }
    fs.mkdirSync(directory, { recursive: true });
    const missing = [...files.keys()].filter((file) => !fs.existsSync(path.join(directory, file)));
    for (const file of missing) {
        fs.writeFileSync(path.join(directory, file), files.get(file)!, { flag: "wx" });
    }
    const next = nextCommands(directory, options);
    const lines = [
        missing.length > 0
            ? `Wrote ${missing.join(", ")} of the project ${name}. Commit all of its files.`
            : `The project ${name} is complete, so nothing was written.`,
        "Next, with the Pulumi CLI, a context of your kubeconfig and a namespace that exists:",
        ...next.map((command) => `  ${command}`),
        "Without a Pulumi backend, run pulumi login --local first. For an existing stack, see docs/project.md, 'Move a stack from a checkout'.",
        "After the install, the manual is in node_modules/etcd-cluster/docs.",
    ];
    print(options, { name, files: [...files.keys()], next }, lines.join("\n"));
}

function projectName(directory: string, given?: string): string {
    const name = given?.trim() ?? path.basename(path.resolve(directory)).replace(/\s+/g, "-");
    if (!/^[\w.-]{1,100}$/.test(name) || TAKEN_NAMES.includes(name)) {
        throw new UsageError(
            `a project cannot be named ${JSON.stringify(name)}. Use letters, digits, dots, dashes and underscores, and none of: ${TAKEN_NAMES.join(", ")}. For example, add: --name etcd`,
        );
    }
    return name;
}

/** Converts a git URL into an npm dependency, and refuses anything that npm would look up in its registry. */
function gitSource(given: string): string {
    const url = given.trim().replace(/^([\w.-]+@[\w.-]+):/, "ssh://$1/");
    if (/^(https?|ssh|file):\/\/\S+$/.test(url)) {
        return `git+${url}`;
    }
    if (/^((git(\+(https?|ssh|file))?):\/\/|(github|gitlab|bitbucket):)\S+$/.test(url)) {
        return url;
    }
    throw new UsageError(
        `--git is ${JSON.stringify(given)}. Use a URL such as https://HOST/OWNER/REPOSITORY.git#vX.Y.Z or file:///PATH.`,
    );
}

/** A file with the same content is from an earlier run, which may have been interrupted. */
function refuseToOverwrite(directory: string, files: Map<string, Buffer>): void {
    if (fs.statSync(directory, { throwIfNoEntry: false })?.isDirectory() === false) {
        throw new Refusal(`${directory} is a file. Choose a new directory.`);
    }
    const taken = [...files].filter(([name, content]) => {
        const file = path.join(directory, name);
        return fs.existsSync(file) && !(fs.statSync(file).isFile() && fs.readFileSync(file).equals(content));
    });
    if (taken.length > 0) {
        throw new Refusal(
            `${directory} has its own ${taken.map(([name]) => name).join(", ")}. Choose a new directory, or see docs/project.md, 'Add etcd to an existing project'.`,
        );
    }
}

function nextCommands(
    directory: string,
    { kubeconfig, context = "CONTEXT", namespace = "NAMESPACE", stack = "dev" }: Selection,
): string[] {
    return [
        `cd ${quoted(directory)}`,
        "npm install",
        ...(kubeconfig === undefined ? [] : [`export KUBECONFIG=${quoted(path.resolve(kubeconfig))}`]),
        `pulumi stack init ${quoted(stack)}`,
        `pulumi config set kubernetes:context ${quoted(context)}`,
        `pulumi config set namespace ${quoted(namespace)}`,
        "pulumi up",
        `npx --no-install etcd-cluster status --stack ${quoted(stack)}`,
    ];
}
