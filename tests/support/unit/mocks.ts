// A Pulumi engine that makes nothing: it notes what was registered and answers as Kubernetes would.
import * as pulumi from "@pulumi/pulumi";
// eslint-disable-next-line @typescript-eslint/no-require-imports -- an import statement would give a read-only copy
import debuggable = require("@pulumi/pulumi/runtime/debuggable");
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks";
import { createHash } from "crypto";

export interface Registered {
    type: string;
    name: string;
    inputs: Record<string, unknown>;
    /** The inputs as the engine receives them. Unlike `inputs`, they show exactly which parts are secret or unknown. */
    wire: Record<string, unknown>;
    options: Options;
}

/** What the engine is told beside the inputs; names are logical ones. */
export interface Options {
    parent: string;
    dependsOn: string[];
    ignoreChanges: string[];
    beforeCreate: string[];
    beforeUpdate: string[];
    protect: boolean;
    retainOnDelete: boolean;
    /** Undefined if the provider decides. */
    deleteBeforeReplace?: boolean;
}

/** The part of the engine's protocol that is looked at. */
interface Request {
    getType(): string;
    getName(): string;
    getParent(): string;
    getObject(): { toJavaScript(): Record<string, unknown> };
    getDependenciesList(): string[];
    getIgnorechangesList(): string[];
    getProtect(): boolean;
    getRetainondelete(): boolean;
    getDeletebeforereplace(): boolean;
    getDeletebeforereplacedefined(): boolean;
    getHooks(): { getBeforeCreateList(): string[]; getBeforeUpdateList(): string[] } | undefined;
}

const requests = new Map<string, Pick<Registered, "wire" | "options">>();
const nameOf = (urn: string) => urn.split("::").pop()!;

/** What the mocked Kubernetes answers beyond the inputs, by type or by "TYPE NAME". */
export type Answers = Record<string, object>;

const { registerResource } = MockMonitor.prototype;

function noteRequest(request: Request): void {
    const options = {
        parent: nameOf(request.getParent()),
        dependsOn: request.getDependenciesList().map(nameOf).sort(),
        ignoreChanges: request.getIgnorechangesList(),
        beforeCreate: request.getHooks()?.getBeforeCreateList() ?? [],
        beforeUpdate: request.getHooks()?.getBeforeUpdateList() ?? [],
        protect: request.getProtect(),
        retainOnDelete: request.getRetainondelete(),
        ...(request.getDeletebeforereplacedefined() && { deleteBeforeReplace: request.getDeletebeforereplace() }),
    };
    requests.set(`${request.getType()} ${request.getName()}`, { options, wire: request.getObject().toJavaScript() });
}

const done = (_: unknown, callback: (error: null, response: object) => void) => callback(null, {});

// The SDK's mocks say that they support resource hooks and lack the call; without it every registration waits for ever.
Object.assign(MockMonitor.prototype, {
    registerResource(this: MockMonitor, request: Request, callback: never) {
        noteRequest(request);
        return registerResource.call(this, request, callback);
    },
    registerResourceHook: done,
    registerErrorHook: done,
});

// The SDK formats a stack trace for each of its Promises, which takes half of a mocked deployment's time. It prints them
// only with PULUMI_DEBUG_PROMISE_LEAKS.
if (!process.env.PULUMI_DEBUG_PROMISE_LEAKS) {
    const { debuggablePromise } = debuggable as { debuggablePromise: (...args: unknown[]) => unknown };
    Object.assign(debuggable, {
        debuggablePromise(...args: unknown[]): unknown {
            const { stackTraceLimit } = Error;
            Error.stackTraceLimit = 0;
            try {
                return debuggablePromise(...args);
            } finally {
                Error.stackTraceLimit = stackTraceLimit;
            }
        },
    });
}

/** What a provider makes up; a preview generates nothing. */
function generatedBy(type: string, name: string, inputs: { input?: unknown }): object {
    switch (type.split(":")[0]) {
        case "random":
            return { result: `${name}-generated`.padEnd(32, "x") };
        case "tls":
            return Object.fromEntries(
                ["privateKeyPem", "privateKeyPemPkcs8", "certPem", "certRequestPem"].map((output) => [
                    output,
                    `${name} ${output}`,
                ]),
            );
        // The engine's own: a stash.
        case "pulumi":
            return { output: inputs.input };
        default:
            return {};
    }
}

/** Kubernetes counts every change of a spec; here each has its own number. */
function countedBy(type: string, inputs: { metadata?: object; spec?: unknown }): object {
    if (!type.endsWith(":StatefulSet")) {
        return {};
    }
    const digest = createHash("sha256").update(JSON.stringify(inputs.spec)).digest();
    return { metadata: { ...inputs.metadata, generation: digest.readUInt32BE() } };
}

/** Outside a preview, the SDK's mocks read an unknown secret as one without a value, and wait for ever if they get it back. */
const withoutEmptySecrets = (inputs: object): object =>
    Object.fromEntries(
        Object.entries(inputs).filter(([, value]) => pulumi.runtime.unwrapRpcSecret(value) !== undefined),
    );

/** The storage check has succeeded; without that, the program does not register the StatefulSet. */
const CHECKED: Answers = { "kubernetes:batch/v1:Job etcd-storage": { status: { succeeded: 1 } } };

/** Starts afresh; returns the list that registrations are noted in. */
export function mockEngine(answers: Answers = {}, preview = false, stack = "test"): Registered[] {
    const registered: Registered[] = [];
    const mocks: pulumi.runtime.Mocks = {
        call: ({ inputs }) => inputs as Record<string, unknown>,
        newResource: ({ type, name, inputs }) => {
            registered.push({
                type,
                name,
                inputs: inputs as Record<string, unknown>,
                ...requests.get(`${type} ${name}`)!,
            });
            const generated = preview && !type.startsWith("pulumi:") ? {} : generatedBy(type, name, inputs);
            return {
                id: `${name}-id`,
                state: {
                    ...withoutEmptySecrets(inputs),
                    ...countedBy(type, inputs),
                    ...generated,
                    ...CHECKED[`${type} ${name}`],
                    ...answers[type],
                    ...answers[`${type} ${name}`],
                },
            };
        },
    };
    pulumi.runtime.setMocks(mocks, "etcd", stack, preview, "team");
    return registered;
}

/** The value of an output. */
export function valueOf<T>(output: pulumi.Output<T>): Promise<T> {
    return new Promise((resolve) => output.apply(resolve));
}

/** Waits until everything is registered that the program has asked for by now. */
export async function settled(): Promise<void> {
    await pulumi.runtime.disconnect();
}

/** The warnings that the program logs during `work`. */
export async function warningsDuring(work: () => Promise<unknown>): Promise<string[]> {
    const { warn } = pulumi.log;
    const warnings: string[] = [];
    Object.assign(pulumi.log, { warn: async (text: string) => void warnings.push(text) });
    try {
        await work();
        return warnings;
    } finally {
        Object.assign(pulumi.log, { warn });
    }
}
