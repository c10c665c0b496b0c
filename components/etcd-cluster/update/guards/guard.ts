/** A feature's guard against unsafe changes to a running cluster. index.ts runs them all. */
import type { Recorded } from "../../resources/shared/context";
import type { Options } from "../../settings/options";
import type { EtcdClusterArgs } from "../../settings/types";
import type { Key } from "../../settings/values/setting";

export interface Change {
    before: Recorded;
    after: Recorded;
    /** Whether the last `pulumi up` succeeded. */
    succeeded: boolean;
    /** The outputs of the last `pulumi up`. A failed update leaves none. */
    outputs: { version?: unknown; rootPassword?: unknown };
    /** How a printed kubectl command starts. */
    kubectl: string;
    /** The commands that delete a cluster that never bootstrapped. */
    cleanup: string;
}

/** A recorded value in a message. */
export const shown = (value: unknown): string => JSON.stringify(value) ?? "the default";

export interface Guard {
    /** The inputs that this guard compares. Settings with a `refusal` are recorded anyway, unless this overrides them. */
    record?(options: Options, args: EtcdClusterArgs): Recorded;
    /** The settings that may change now despite their `refusal`. */
    permits?(change: Change): Key[];
    refusals(change: Change): string[];
    warnings?(change: Change): (string | undefined)[];
}
