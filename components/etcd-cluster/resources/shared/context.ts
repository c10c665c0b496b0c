import type * as pulumi from "@pulumi/pulumi";

import type { Options } from "../../settings/options";
import type { Applied } from "../../update/engine/applied";
import type { History } from "../../update/engine/history";

/** What every feature needs in order to register its resources. */
export interface Context {
    /** The component's Pulumi name, which prefixes resource names. Kubernetes objects are named after `options.name`. */
    name: string;
    options: Options;
    parent: pulumi.Resource;
    history: Promise<History>;
    /** Whether the stack has never had a cluster, and so gets the defaults of a new stack. */
    isFirst: Promise<boolean>;
    applied: Applied;
    /** The strings that came from secret Outputs, to keep them out of messages. */
    secrets: Promise<string[]>;
}

/** The resources that must have been applied for an update to reach a stage. It is empty if the settings do not need it. */
export type Stage = pulumi.Input<pulumi.Resource>[];

/** The stages of an update, in order. Pulumi deletes in the reverse order. */
interface Stages {
    /** Everything that a member's pod needs exists. */
    prepared: Stage;
    /** So does everything that a backup pod needs. */
    backupPrepared: Stage;
    /** If the change needs a backup, it was taken. */
    backedUp: Stage;
    /** The new certificate of a TLS migration is usable. */
    secretChecked: Stage;
    /** The new storage of a migration works, and the old StatefulSet is gone. */
    storageChecked: Stage;
    /** The StatefulSet has the new template. No member has restarted yet. */
    applied: Stage;
    /** The requested backup is on the volume of its member. */
    restored: Stage;
    /** All members run the new template, and the applications' users exist. */
    rolledOut: Stage;
    /** The backup store works. If it replaces another, this comes before `backedUp`. */
    storeChecked: Stage;
    /** The applications' Secrets have their current content. */
    delivered: Stage;
}

/** The stages that a feature waits for. */
export type After<Name extends keyof Stages> = Pick<Stages, Name>;

/** The value of `dependsOn` for these stages. */
export const allOf = (stages: Partial<Stages>): Stage => Object.values(stages).flat();
