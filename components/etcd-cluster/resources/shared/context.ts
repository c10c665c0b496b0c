import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { Options } from "../../settings/options";
import type { Metadata } from "./metadata";

/** The component's inputs. They are stored in state, so their names and values must not change. */
export type Recorded = Record<string, unknown>;

export interface History {
    /** The component's URN. Its Output would depend on all of the component's children. */
    urn: string;
    /** Whether this run creates the component. */
    isNew: boolean;
    /** The inputs that the previous `pulumi up` recorded. Undefined if the component is new or its inputs are unchanged. */
    previousInputs?: Recorded;
}

/** The ConfigMap or Service, to read what the API server assigns. It is unknown in a preview that creates or changes it. */
export type Applied = <T extends pulumi.CustomResource>(resource: T) => pulumi.Output<T>;

/**
 * Makes a value depend on the last resource, which is never replaced. A Job or a Secret is deleted before it
 * is replaced, and Pulumi may then delete the resources that use its outputs too.
 *
 * The value itself does not wait. Pulumi stores a stack's outputs all at once, so a failed Job would withhold the others too.
 */
export type AfterAll = (value: pulumi.Input<string>) => pulumi.Output<string>;

export type SecretInputs = k8s.core.v1.SecretArgs & { metadata: Metadata };

/** The inputs and options with which a change to the Secret's data does not replace it. */
export type InPlace = (
    resource: string,
    args: SecretInputs,
) => Promise<{ args: SecretInputs; opts: pulumi.CustomResourceOptions }>;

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
    inPlace: InPlace;
    /** The strings that came from secret Outputs, to keep them out of messages. */
    secrets: Promise<string[]>;
    /** Whether the live StatefulSet already has the volumes that `confirmStorageMigration` names. */
    hasMigrated(): Promise<boolean>;
    /** Whether this update takes the backups away from a store that has worked. */
    leavesWorkingStore(): Promise<boolean>;
}

/** The resources that must have been applied for an update to reach a stage. It is empty if the settings do not need it. */
export type Stage = pulumi.Input<pulumi.Resource>[];

/** The stages of an update, in order. Pulumi deletes in the reverse order. */
interface Stages {
    /** Everything that a member's pod needs exists. */
    prepared: Stage;
    /** Everything that a backup pod needs exists. */
    backupPrepared: Stage;
    /** If the change needs a backup, it was taken. */
    backedUp: Stage;
    /** The new certificate of a TLS migration is usable. */
    secretChecked: Stage;
    /** The new storage of a migration works, and the old StatefulSet is gone. */
    storageChecked: Stage;
    /** The StatefulSet has the new template. No member has restarted yet. */
    applied: Stage;
    /** The suspended Jobs that search the store and restore exist, so a rollout that refuses to start empty leaves them. */
    restorable: Stage;
    /** The requested backup is on the volume of its member. */
    restored: Stage;
    /** All members run the new template, and the applications' users exist. */
    rolledOut: Stage;
    /** The backup store works. If it replaces another store, this stage comes before `backedUp`. */
    storeChecked: Stage;
    /** The applications' Secrets have their current content. */
    delivered: Stage;
}

/** The stages that a feature waits for. */
export type After<Name extends keyof Stages> = Pick<Stages, Name>;

export const allOf = (stages: Partial<Stages>): Stage => Object.values(stages).flat();

/** Resource options for a resource that lasts as long as the cluster. It inherits the component's `protect`. */
export const PERMANENT: pulumi.ResourceOptions = { protect: undefined };
