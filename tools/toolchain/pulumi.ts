/**
 * Builds the environment for `pulumi`, with the CLI, a language host and the providers on PATH. It uses the official
 * programs where they are available. Otherwise it uses the stand-ins from tools/dev-cluster/providers, and reports
 * that.
 */
import * as fs from "fs";
import * as path from "path";

import { collect } from "../support/run";
import { withLock } from "../support/lock";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { say, step } from "../support/progress";
import { isKnownUnreachable, rememberUnreachable } from "./download";
import { resolveTools } from "./index";
import { find, pathWith } from "./packages";
import { standIns } from "./stand-ins";

const PROVIDERS = ["kubernetes", "random", "tls"];
/** The name under which a failed provider download is remembered in the cache. */
const PROVIDER_SITE = "plugins.pulumi";

/**
 * PATH and settings for the CLI. `backend` is the directory for the stacks' state. With `officialOnly`, it throws instead of
 * using a stand-in.
 */
export async function pulumiEnvironment(
    backend: string,
    passphraseFile: string,
    { officialOnly = false } = {},
): Promise<NodeJS.ProcessEnv> {
    const { pulumi } = await resolveTools(["pulumi"]);
    const home = cacheDirectory("pulumi-home");
    fs.mkdirSync(home, { recursive: true });
    fs.mkdirSync(backend, { recursive: true });
    const base: NodeJS.ProcessEnv = {
        ...process.env,
        PATH: pathWith([pulumi!]),
        PULUMI_HOME: home,
        PULUMI_BACKEND_URL: `file://${backend}`,
        PULUMI_CONFIG_PASSPHRASE_FILE: passphraseFile,
        PULUMI_SKIP_UPDATE_CHECK: "true",
        // The state is local, so do not offer to send diagnostics to a cloud service.
        PULUMI_SUPPRESS_NEO_LINK: "true",
    };
    delete base.PULUMI_CONFIG_PASSPHRASE;
    const programs = await missing(pulumi!, home, base, officialOnly);
    if (programs.length === 0) {
        return base;
    }
    if (officialOnly) {
        throw new Error(
            `nothing was done: your own cluster needs the official ${programs.join(", ")}. Put each on PATH, or run this again once Pulumi can download it. Without --context, the trial runs on this machine with stand-ins.`,
        );
    }
    reportOnce(programs);
    return {
        ...base,
        PATH: [standIns(programs), base.PATH].join(":"),
        PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    };
}

let reported = "";

function reportOnce(programs: string[]): void {
    if (reported !== programs.join()) {
        reported = programs.join();
        say(
            `- using stand-ins from tools/dev-cluster/providers, because these are not available: ${programs.join(", ")}`,
        );
    }
}

/** The official programs that are not on PATH, not next to the CLI, and cannot be downloaded. */
async function missing(pulumi: string, home: string, env: NodeJS.ProcessEnv, mustTry: boolean): Promise<string[]> {
    const programs: string[] = [];
    // Inside `npm run shell`, stand-ins are already on PATH. They may be outdated, so ignore them.
    const hasStandIns = (directory: string) => path.dirname(directory) === cacheDirectory("stand-ins");
    const directories = (process.env.PATH ?? "").split(":").filter((directory) => !hasStandIns(directory));
    const onPath = (program: string) => find(program, directories.join(":"));
    const host = "pulumi-language-nodejs";
    if (!fs.existsSync(path.join(path.dirname(fs.realpathSync(pulumi)), host)) && !onPath(host)) {
        programs.push(host);
    }
    // An official CLI was downloaded, so a failure was probably temporary.
    const shouldTry = () => mustTry || !programs.includes(host) || !isKnownUnreachable(PROVIDER_SITE);
    for (const provider of PROVIDERS) {
        const program = `pulumi-resource-${provider}`;
        const version = sdkVersion(provider);
        const installed = path.join(home, "plugins", `resource-${provider}-v${version}`, program);
        if (
            !onPath(program) &&
            !fs.existsSync(installed) &&
            !(shouldTry() && (await install(pulumi, provider, version, env)))
        ) {
            programs.push(program);
        }
    }
    return programs;
}

/** A provider has the same version as its SDK. */
function sdkVersion(provider: string): string {
    const file = path.join(CHECKOUT, "node_modules/@pulumi", provider, "package.json");
    return (JSON.parse(fs.readFileSync(file, "utf8")) as { version: string }).version;
}

/** Downloads a provider with `pulumi plugin install`. Returns false if that fails. */
async function install(pulumi: string, provider: string, version: string, env: NodeJS.ProcessEnv): Promise<boolean> {
    const argv = [pulumi, "plugin", "install", "resource", provider, `v${version}`, "--non-interactive"];
    return withLock(cacheDirectory("pulumi-home"), "the provider download", async () => {
        // No timeout: a slow download is not a failed one.
        const fetching = () => collect(argv, { env });
        const { status, stderr } = await step(`fetching the official provider ${provider} ${version}`, fetching);
        if (status !== 0) {
            say(`- cannot fetch the official provider ${provider} ${version}: ${stderr.trim().split("\n").pop()}`);
            rememberUnreachable(PROVIDER_SITE);
        }
        return status === 0;
    });
}
