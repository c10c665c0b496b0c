/**
 * The PVC template, which is immutable. A larger size therefore goes into an annotation of the StatefulSet, and scripts/lib/pvc.sh
 * resizes the PVCs to match it. Only a storage migration (index.ts) changes the template. Two Stashes remember what it holds: the
 * first size, and the target of the last migration.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { labelsOf, PVC_TEMPLATE, STORAGE_MIGRATION } from "../../names";
import {
    confirmationOf,
    confirmCommand,
    placementOf,
    TARGET_KEYS,
    type StorageTarget,
} from "../../settings/formats/storage-target";
import { input, resolved, type Options } from "../../settings/options";
import { canonicalSize } from "../../settings/values/quantity";
import type { Context } from "../shared/context";
import { format1PvcTemplateSize } from "../shared/format-1";
import { remember } from "../shared/remember";

export interface Volumes {
    template: k8s.types.input.core.v1.PersistentVolumeClaim;
    /** The desired size, or undefined if it equals the template's. */
    resizedTo: pulumi.Output<string | undefined>;
}

export function registerVolumes(context: Context): Volumes {
    const { options, history } = context;
    const { confirmStorageMigration } = options;
    const storageSize = input(options, "storageSize");
    const firstSize = history.then(({ previousInputs }) =>
        remember(context, "storage-size", format1PvcTemplateSize(previousInputs) ?? storageSize),
    );
    if (confirmStorageMigration !== undefined) {
        return {
            template: annotated(migratedTemplate(options), confirmStorageMigration),
            resizedTo: pulumi.output(undefined),
        };
    }
    const migrated = lastMigration(context);
    const size = pulumi
        .all([migrated, firstSize])
        .apply(([last, first]) => last?.storageSize ?? first) as pulumi.Output<string>;
    const templateSize = pulumi.all([migrated, size]).apply(([last, text]) => (last ? canonicalSize(text) : text));
    return {
        template: annotated(
            pvcTemplate(options, templateSize),
            migrated.apply((last) => last && confirmationOf(last)),
        ),
        resizedTo: pulumi
            .all([size, storageSize])
            .apply(([current, desired]) => (current === desired ? undefined : desired)),
    };
}

/** With another spelling of the size, a refresh could show a difference, and Pulumi would replace the StatefulSet again. */
export const migratedTemplate = (options: Options): k8s.types.input.core.v1.PersistentVolumeClaim =>
    pvcTemplate(
        options,
        resolved(options, ["storageSize"], ({ storageSize }) => canonicalSize(storageSize)),
    );

/** A template that was never migrated must stay exactly as it was, without even an empty map. */
function annotated(
    template: k8s.types.input.core.v1.PersistentVolumeClaim,
    migration: pulumi.Input<string | undefined>,
): k8s.types.input.core.v1.PersistentVolumeClaim {
    const annotations = pulumi
        .output(migration)
        .apply((value) => (value === undefined ? undefined : { [STORAGE_MIGRATION]: value }));
    return {
        ...template,
        metadata: {
            ...template.metadata,
            annotations: annotations as unknown as pulumi.Output<Record<string, string>>,
        },
    };
}

const targetOf = (options: Options) =>
    resolved(options, TARGET_KEYS, ({ storageClass, storageSize, storageSelector }): StorageTarget => ({
        storageClass,
        storageSize,
        storageSelector,
    }));

/** Records the target once `check` has deleted the old StatefulSet. A Stash takes a new value only when it is replaced. */
export function recordMigration(
    { name, options, parent }: Context,
    check: pulumi.Input<pulumi.Resource[]>,
): pulumi.Resource {
    const opts = { parent, dependsOn: check, replaceOnChanges: ["input"] };
    return new pulumi.Stash(`${name}-storage-migration`, { input: targetOf(options) }, opts);
}

/** The recorded target, if any. Fails if the settings differ from it, as they do when a started migration is reverted. */
function lastMigration({ name, options, parent }: Context): pulumi.Output<StorageTarget | undefined> {
    const stash = new pulumi.Stash(`${name}-storage-migration`, { input: "none" }, { parent });
    return stash.output.apply((last: StorageTarget | "none") =>
        last === "none"
            ? undefined
            : pulumi.output(targetOf(options)).apply((desired) => unlessReverted(last, desired)),
    ) as pulumi.Output<StorageTarget | undefined>;
}

function unlessReverted(last: StorageTarget, desired: StorageTarget): StorageTarget {
    if (placementOf(last) === placementOf(desired)) {
        return last;
    }
    throw new pulumi.RunError(
        `the migration to volumes of ${confirmationOf(last)} has started, so going back is a migration too. No member was changed. To confirm it:\n  ${confirmCommand(desired)}`,
    );
}

export function pvcTemplate(
    options: Options,
    size: pulumi.Input<string> = input(options, "storageSize"),
): k8s.types.input.core.v1.PersistentVolumeClaim {
    return {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: PVC_TEMPLATE, labels: labelsOf(options.name) },
        spec: resolved(options, ["storageClass", "storageSelector"], (plain) => pvcSpec(plain, size)),
    };
}

function pvcSpec(
    options: Options<"storageClass" | "storageSelector">,
    size: pulumi.Input<string>,
): k8s.types.input.core.v1.PersistentVolumeClaimSpec {
    const hasSelector = Object.keys(options.storageSelector).length > 0;
    // Dynamic provisioning ignores PVCs with a selector, and pre-created volumes usually have no class. Without an
    // explicit empty class, the PVC would get the default class and never bind.
    const storageClass = options.storageClass ?? (hasSelector ? "" : undefined);
    return {
        accessModes: ["ReadWriteOnce"],
        ...(storageClass !== undefined && { storageClassName: storageClass }),
        ...(hasSelector && { selector: { matchLabels: options.storageSelector } }),
        resources: { requests: { storage: size } },
    };
}
