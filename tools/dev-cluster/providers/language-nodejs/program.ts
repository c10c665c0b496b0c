// Runs a program through the SDK (`@pulumi/pulumi/cmd/run`). The host must start the program's own copy of the SDK,
// because the program and the runner must share one module instance.
import { spawn, type ChildProcess } from "node:child_process";
import { createRequire } from "node:module";
import * as path from "node:path";

/** The SDK's exit code when it has already reported the error to the user. */
const EXIT_BAIL = 32;

export interface ProgramRun {
    readonly folder: string;
    readonly entryPoint: string;
    readonly rootDirectory: string;
    readonly project: string;
    readonly stack: string;
    readonly organization: string;
    readonly pwd: string;
    readonly parallel: number;
    readonly dryRun: boolean;
    readonly args: readonly string[];
    readonly monitor: string;
    readonly engine: string;
    readonly config: Readonly<Record<string, string>>;
    readonly configSecretKeys: readonly string[];
    readonly options: Readonly<Record<string, unknown>>;
}

export interface RunOutcome {
    readonly error?: string;
    readonly bail: boolean;
}

/** Resolves an SDK file as the program itself would. */
export function resolveFromProgram(folder: string, file: string): string {
    try {
        return createRequire(path.join(folder, "package.json")).resolve(file);
    } catch {
        throw new Error(`The Pulumi SDK has not been installed in ${folder}. Have you run "npm ci" there?`);
    }
}

function sdkArguments(run: ProgramRun): string[] {
    const args = [`--monitor=${run.monitor}`, `--engine=${run.engine}`];
    const optional: Record<string, string> = {
        organization: run.organization,
        project: run.project,
        stack: run.stack,
        pwd: run.pwd,
        "root-directory": run.rootDirectory,
    };
    for (const [flag, value] of Object.entries(optional)) {
        if (value) {
            args.push(`--${flag}=${value}`);
        }
    }
    if (run.dryRun) {
        args.push("--dry-run");
    }
    args.push(`--parallel=${run.parallel}`, run.entryPoint, ...run.args);
    return args;
}

function programEnvironment(run: ProgramRun): NodeJS.ProcessEnv {
    const tsconfig = run.options["tsconfig"];
    return {
        ...process.env,
        PULUMI_CONFIG: JSON.stringify(run.config),
        PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(run.configSecretKeys),
        PULUMI_NODEJS_TYPESCRIPT: run.options["typescript"] === false ? "false" : "true",
        ...(typeof tsconfig === "string" ? { PULUMI_NODEJS_TSCONFIG_PATH: tsconfig } : {}),
    };
}

/** Splits `nodeargs` from Pulumi.yaml at whitespace. Quoting is not supported. */
function nodeArguments(options: ProgramRun["options"]): string[] {
    const raw = options["nodeargs"];
    return typeof raw === "string" ? raw.split(/\s+/).filter(Boolean) : [];
}

/** Runs the program. `started` receives the child process, so that the host can stop it on exit. */
export async function runProgram(run: ProgramRun, started: (child: ChildProcess) => void): Promise<RunOutcome> {
    const sdk = resolveFromProgram(run.folder, "@pulumi/pulumi/cmd/run");
    const child = spawn(process.execPath, [...nodeArguments(run.options), sdk, ...sdkArguments(run)], {
        cwd: run.folder,
        env: programEnvironment(run),
        // The engine displays the host's output. Programs are not interactive, so they get no stdin.
        stdio: ["ignore", "inherit", "inherit"],
    });
    started(child);
    return new Promise((resolve) => {
        child.on("error", (error) => resolve({ error: `could not start the program: ${error.message}`, bail: false }));
        child.on("close", (code, signal) => resolve(outcomeOf(code, signal)));
    });
}

function outcomeOf(code: number | null, signal: NodeJS.Signals | null): RunOutcome {
    if (code === 0) {
        return { bail: false };
    }
    if (code === EXIT_BAIL) {
        return { bail: true };
    }
    const how = signal ? `was ended by ${signal}` : `exited with non-zero exit code: ${code}`;
    return { error: `Program ${how}`, bail: false };
}
