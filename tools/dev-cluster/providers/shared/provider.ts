// The interface that a stand-in provider implements. All operations share one request type, and the types cover
// previews, old inputs, detailed diffs and partially initialized resources.
import type { Properties } from "./values";

export interface Failure {
    readonly property: string;
    readonly reason: string;
}

export interface Checked {
    readonly inputs: Properties;
    readonly failures?: readonly Failure[];
}

export type ChangeKind = "add" | "delete" | "update";

export interface Change {
    readonly kind: ChangeKind;
    readonly replace: boolean;
    readonly inputDiff?: boolean;
}

export interface Difference {
    /** The change at each property path. */
    readonly changes: Readonly<Record<string, Change>>;
    /** Property paths that force a replacement although they have not changed. */
    readonly replaceFor?: readonly string[];
    readonly deleteBeforeReplace?: boolean;
}

export interface Request {
    readonly urn: string;
    readonly type: string;
    readonly name: string;
    readonly id: string;
    readonly preview: boolean;
    /** customTimeouts in seconds, or 0 if unset. */
    readonly timeout: number;
    readonly ignoreChanges: readonly string[];
    /** The state before this operation, which is the outputs of the previous one. */
    readonly olds: Properties;
    readonly oldInputs: Properties;
    readonly news: Properties;
    /** If present, generated names must derive from this seed, so that a preview and its update agree. */
    readonly seed: Uint8Array;
}

export interface ReadResult {
    readonly id: string;
    readonly state: Properties;
    readonly inputs: Properties;
}

export interface Provider {
    readonly version: string;
    readonly schema?: object;
    checkConfig(news: Properties): Checked;
    /** Reports which changed provider settings force every resource to be replaced. */
    diffConfig(olds: Properties, news: Properties): Difference;
    configure(config: Properties): Promise<void> | void;
    check(request: Request): Promise<Checked> | Checked;
    diff(request: Request): Promise<Difference> | Difference;
    create(request: Request): Promise<{ id: string; state: Properties }>;
    read(request: Request): Promise<ReadResult | undefined>;
    update(request: Request): Promise<Properties>;
    delete(request: Request): Promise<void>;
    cancel?(): void;
}

/** The resource exists but failed to initialize. The engine records its state and reports the reasons. */
export class InitializationError extends Error {
    constructor(
        message: string,
        readonly id: string,
        readonly state: Properties,
        readonly inputs: Properties,
        readonly reasons: readonly string[],
    ) {
        super(message);
    }
}

/** `urn:pulumi:stack::project::parents$type::name` */
export function partsOfUrn(urn: string): { type: string; name: string } {
    const [, , qualified = "", ...name] = urn.split("::");
    return { type: qualified.split("$").pop() ?? "", name: name.join("::") };
}
