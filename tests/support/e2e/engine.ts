// Stacks for tests that need the real Pulumi engine: a temporary state directory, inline programs, and the engine's
// events as plain data. The stand-in providers come first on PATH, so the tests exercise no other provider.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import * as path from "node:path";
import * as automation from "@pulumi/pulumi/automation";
import * as settings from "@pulumi/pulumi/runtime/settings";
import { STAND_INS, standIns } from "../../../tools/toolchain/stand-ins";

/** `TEST_PLUGINS` names a directory of other providers. Use it to compare the stand-ins with the official ones. */
export const PLUGINS = process.env["TEST_PLUGINS"] ?? standIns(STAND_INS);
const PROJECT = "plugin-test";

// A new engine may reuse the port of one that has exited, and gRPC caches connections by address for the whole process.
// An inline program would get the broken connection, register nothing, and appear to succeed.
const { grpcClientOptions } = settings as unknown as { grpcClientOptions: Record<string, number> };
grpcClientOptions["grpc.use_local_subchannel_pool"] = 1;

export interface Step {
    readonly op: string;
    readonly type: string;
    readonly name: string;
    /** The kind of change for each property path, as the provider reported it. */
    readonly diff: Readonly<Record<string, string>>;
    /** The properties that force a replacement. */
    readonly keys: readonly string[];
}

export interface Message {
    readonly severity: string;
    readonly text: string;
    readonly ephemeral: boolean;
}

export interface Outcome {
    readonly ok: boolean;
    /** How many resources had each operation; the stack itself counts as one. */
    readonly changes: Readonly<Record<string, number>>;
    readonly steps: readonly Step[];
    readonly messages: readonly Message[];
    /** All messages and the error, as one text. */
    readonly text: string;
    readonly outputs: automation.OutputMap;
}

export type Program = () => Promise<Record<string, unknown> | void> | Record<string, unknown> | void;

export interface StackOptions {
    readonly env?: Record<string, string>;
    readonly config?: Record<string, string>;
    /** Package directories by package name. */
    readonly packages?: Record<string, string>;
}

interface Recorded {
    onEvent(event: automation.EngineEvent): void;
    readonly changes: Record<string, number>;
    readonly steps: Step[];
    readonly messages: Message[];
}

function nameOf(urn: string): string {
    return urn.split("::").slice(3).join("::");
}

function recorder(): Recorded {
    const recorded: Recorded = { changes: {}, steps: [], messages: [], onEvent };
    function onEvent(event: automation.EngineEvent): void {
        const step = event.resourcePreEvent?.metadata;
        if (step && step.type !== "pulumi:pulumi:Stack") {
            const diff = Object.entries(step.detailedDiff ?? {}).map(([at, one]) => [at, one.diffKind] as const);
            recorded.steps.push({
                op: step.op,
                type: step.type,
                name: nameOf(step.urn),
                diff: Object.fromEntries(diff),
                keys: step.keys ?? [],
            });
        }
        if (event.diagnosticEvent) {
            const { severity, message, ephemeral } = event.diagnosticEvent;
            recorded.messages.push({ severity, text: message, ephemeral: ephemeral ?? false });
        }
        for (const [op, count] of Object.entries(event.summaryEvent?.resourceChanges ?? {})) {
            recorded.changes[op] = count ?? 0;
        }
    }
    return recorded;
}

export class TestStack {
    private readonly directory = mkdtempSync(path.join(tmpdir(), "plugin-test-"));
    private stack!: automation.Stack;
    private hasOutputs = false;

    private constructor(public program: Program) {}

    static async create(program: Program, options: StackOptions = {}): Promise<TestStack> {
        const made = new TestStack(program);
        made.stack = await automation.LocalWorkspace.createOrSelectStack(
            { stackName: "test", projectName: PROJECT, program: () => made.runProgram() },
            {
                workDir: made.directory,
                envVars: { ...made.environment(), ...options.env },
                projectSettings: {
                    name: PROJECT,
                    runtime: "nodejs",
                    backend: { url: `file://${made.directory}` },
                    ...(options.packages && { packages: options.packages }),
                },
            },
        );
        made.skipUnusedCalls();
        for (const [key, value] of Object.entries(options.config ?? {})) {
            await made.stack.setConfig(key, { value });
        }
        return made;
    }

    private async runProgram(): Promise<Record<string, unknown>> {
        const outputs = (await this.program()) ?? {};
        this.hasOutputs = Object.keys(outputs).length > 0;
        return outputs;
    }

    /** After an operation the Automation API starts the CLI up to three more times, at a second of CPU each. */
    private skipUnusedCalls(): void {
        const readOutputs = this.stack.outputs.bind(this.stack);
        this.stack.outputs = async () => (this.hasOutputs ? readOutputs() : {});
        this.stack.info = async () => undefined;
    }

    private environment(): Record<string, string> {
        const kubeconfig = process.env["TEST_KUBECONFIG"];
        return {
            PATH: `${PLUGINS}${path.delimiter}${process.env["PATH"] ?? ""}`,
            PULUMI_HOME: path.join(this.directory, "home"),
            PULUMI_BACKEND_URL: `file://${this.directory}`,
            PULUMI_CONFIG_PASSPHRASE: "test",
            PULUMI_SKIP_UPDATE_CHECK: "true",
            PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
            ...(kubeconfig ? { KUBECONFIG: kubeconfig } : {}),
        };
    }

    private async record(
        run: (onEvent: Recorded["onEvent"]) => Promise<{ outputs?: automation.OutputMap }>,
    ): Promise<Outcome> {
        const recorded = recorder();
        let error = "";
        let outputs: automation.OutputMap = {};
        try {
            outputs = (await run(recorded.onEvent)).outputs ?? {};
        } catch (failed) {
            error = String(failed);
        }
        return {
            ok: error === "",
            changes: recorded.changes,
            steps: recorded.steps,
            messages: recorded.messages,
            text: [...recorded.messages.map((message) => message.text), error].join("\n"),
            outputs,
        };
    }

    up(options: { refresh?: boolean } = {}): Promise<Outcome> {
        return this.record((onEvent) => this.stack.up({ onEvent, refresh: options.refresh ?? false }));
    }

    preview(options: { refresh?: boolean } = {}): Promise<Outcome> {
        return this.record(async (onEvent) => {
            await this.stack.preview({ onEvent, refresh: options.refresh ?? false });
            return {};
        });
    }

    refresh(): Promise<Outcome> {
        return this.record(async (onEvent) => {
            await this.stack.refresh({ onEvent });
            return {};
        });
    }

    destroy(options: { excludeProtected?: boolean } = {}): Promise<Outcome> {
        return this.record(async (onEvent) => {
            await this.stack.destroy({ onEvent, ...options });
            return {};
        });
    }

    /** The state as the engine wrote it: secrets are ciphertext there. */
    stateFile(): string {
        return readFileSync(path.join(this.directory, ".pulumi", "stacks", PROJECT, "test.json"), "utf8");
    }

    /** Drops all resources from the state, as a deployment that crashed halfway would. */
    async forget(): Promise<void> {
        const state = await this.stack.exportStack();
        state.deployment.resources = [];
        await this.stack.importStack(state);
    }

    /** Edits the recorded outputs of the resource of that type, without an update. */
    async edit(type: string, change: (outputs: Record<string, unknown>) => void): Promise<void> {
        const state = await this.stack.exportStack();
        const resources = state.deployment.resources as { type: string; outputs: Record<string, unknown> }[];
        change(resources.find((resource) => resource.type === type)!.outputs);
        await this.stack.importStack(state);
    }

    remove(): void {
        rmSync(this.directory, { recursive: true, force: true });
    }
}

/** The operations on resources of one type, in order. */
export function operations(outcome: Outcome, type: string): string[] {
    return outcome.steps.filter((step) => step.type === type).map((step) => step.op);
}
