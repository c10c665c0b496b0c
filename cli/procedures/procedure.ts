/** A change that takes several Pulumi updates. Each step follows from the settings alone, so a procedure continues from anywhere. */
import { isDeepStrictEqual } from "util";

import type { PublishedSettings } from "../../components/etcd-cluster/for-cli";
import type { Cluster, Selection } from "../cluster/cluster";
import type { Change, Stack } from "../stack/stack";
import type { SafetyOptions } from "../terminal/plan";

/** `isRotating` means that the root password's Secret also holds the previous password. */
export type Settings = PublishedSettings & { isRotating?: boolean };

export interface ProcedureOptions extends SafetyOptions, Selection {
    print?: boolean;
}

export interface Step {
    /** What the update does, as a sentence. */
    effect: string;
    /** What the user must do before the update. The procedure pauses for it. */
    first?: string;
    settings: Settings;
    isLast?: boolean;
}

export interface Procedure {
    /** A procedure may take over from an unfinished one with the same subject, to correct or revert it. */
    subject: string;
    /** The arguments of `etcd-cluster` that run the procedure. */
    command: string;
    /** Identifies the result, however the command spells it. */
    goal?(settings: Settings): string;
    /** What the user must know before the first step. */
    warning?: string;
    /** Set if etcd restarts only inside its pods. */
    keepsPods?: boolean;
    next(settings: Settings, cluster: Cluster): Step | undefined;
    /** The keys that `writeSecrets` may change. */
    secretKeys?: string[];
    /** Writes the secrets, which `Settings` does not hold. Returns more arguments for `pulumi up`. It must be safe to repeat. */
    writeSecrets?(stack: Stack, settings: Settings, cluster: Cluster): Promise<string[]>;
    /** Describes the changes to the secrets, for a user who edits a program. */
    describeSecrets?(settings: Settings, cluster: Cluster): string[];
}

export function planSteps(procedure: Procedure, settings: Settings, cluster: Cluster): Step[] {
    const step = procedure.next(settings, cluster);
    return step ? [step, ...(step.isLast ? [] : planSteps(procedure, step.settings, cluster))] : [];
}

export function diffSettings(from: Settings, to: Settings): Change[] {
    const before = flattened(from);
    const after = flattened(to);
    return Object.keys({ ...before, ...after })
        .filter((path) => !isDeepStrictEqual(before[path], after[path]))
        .map((path) => [path, after[path]]);
}

function flattened({ clients, ...rest }: Settings): Record<string, unknown> {
    const logins = Object.entries(clients).map(([name, { generations }]) => [
        `clients.${name}.generations`,
        generations,
    ]);
    // The round trip drops undefined values.
    return JSON.parse(JSON.stringify({ ...rest, isRotating: undefined, ...Object.fromEntries(logins) })) as never;
}
