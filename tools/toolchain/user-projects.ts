/**
 * Installs the npm package into two empty TypeScript projects, as docs/component.md describes: from the tarball and from
 * a git URL. The tests cannot do this themselves, because they run without network access.
 */
import * as fs from "fs";
import * as path from "path";
import { pathToFileURL } from "url";

import { packageVersion } from "../../cli/support/version";
import { npmPackage } from "../codegen/package/npm-package";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { step } from "../support/progress";
import { must } from "../support/run";
import { sourceFiles } from "../test-runner/source-files";

/** Without `@latest`, npm would choose the newest version that declares support for this Node.js. */
const NEWEST_SDKS = ["pulumi", "kubernetes", "random", "tls"].map((name) => `@pulumi/${name}@latest`);

/** Without `skipLibCheck`, so that the test's type check covers the package's declarations. */
const TSCONFIG = {
    compilerOptions: { strict: true, target: "es2020", module: "commonjs", moduleResolution: "node" },
    files: ["index.ts"],
};

/** Returns the directory that holds the projects `tarball` and `git`, and `repository`. No parent directory has a node_modules. */
export async function userProjects(): Promise<string> {
    const directory = cacheDirectory("user-projects");
    fs.rmSync(directory, { recursive: true, force: true });
    await step("installing the package from its tarball", () =>
        createProject(path.join(directory, "tarball"), npmPackage(directory)),
    );
    await step("installing the package from a git URL", async () =>
        createProject(path.join(directory, "git"), await commitCheckout(path.join(directory, "repository"))),
    );
    return directory;
}

/**
 * Returns a directory with the installed project `tarball` of `etcd-cluster init`, and with the checkout as the git repository
 * `repository`. Afterwards, npm's cache lets a test install such projects offline.
 */
export async function initializedProject(work: string): Promise<string> {
    const directory = path.join(work, "initialized");
    const project = path.join(directory, "tarball");
    await step("installing a project of etcd-cluster init", async () => {
        await must([process.execPath, path.join(CHECKOUT, "cli/bin/etcd-cluster"), "init", project]);
        await must(["npm", "install", "--no-audit", "--no-fund"], { cwd: project });
        await commitCheckout(path.join(directory, "repository"));
    });
    return directory;
}

/**
 * Commits the checkout's files to a new repository, so that uncommitted changes are tested too, and tags them as a release.
 * Returns the tag's URL for npm. A later commit deletes every file, so an install that ignores the tag fails.
 */
async function commitCheckout(repository: string): Promise<string> {
    for (const file of sourceFiles(CHECKOUT, ".")) {
        fs.cpSync(path.join(CHECKOUT, file), path.join(repository, file));
    }
    const settings = ["user.name=test", "user.email=test@example.org", "commit.gpgSign=false", "tag.gpgSign=false"];
    const git = (...args: string[]): Promise<string> =>
        must(["git", ...settings.flatMap((setting) => ["-c", setting]), ...args], { cwd: repository });
    await git("init");
    await git("add", ".");
    await git("commit", "--message", "The checkout");
    const tag = `v${packageVersion()}`;
    await git("tag", "--annotate", "--message", tag, tag);
    await git("rm", "-r", "--quiet", ".");
    await git("commit", "--message", "After the release");
    return `git+${pathToFileURL(repository).href}#${tag}`;
}

/** Like `pulumi new typescript`, followed by `npm install SOURCE`. The program is that of examples/typescript. */
async function createProject(project: string, source: string): Promise<void> {
    for (const file of ["Pulumi.yaml", "index.ts"]) {
        fs.cpSync(path.join(CHECKOUT, "examples/typescript", file), path.join(project, file));
    }
    fs.writeFileSync(path.join(project, "package.json"), JSON.stringify({ name: "user-project", main: "index.ts" }));
    fs.writeFileSync(path.join(project, "tsconfig.json"), JSON.stringify(TSCONFIG));
    const install = (...packages: string[]): Promise<string> =>
        must(["npm", "install", "--no-audit", "--no-fund", ...packages], { cwd: project });
    await install(...NEWEST_SDKS, "typescript@5", "@types/node@26");
    await install(source);
}
