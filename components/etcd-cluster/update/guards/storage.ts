/** Guards changes of the volumes. They grow in place; another class or selector, or a smaller size, takes `confirmStorageMigration`. */
import type { Recorded } from "../../resources/shared/context";
import { format1ResizeRefusal } from "../../resources/shared/format-1";
import {
    confirmationOf,
    confirmCommand,
    placementOf,
    TARGET_KEYS,
    type StorageTarget,
} from "../../settings/formats/storage-target";
import { inputsOf } from "../../settings/options";
import { parseQuantity } from "../../settings/values/quantity";
import { shown, type Change, type Guard } from "./guard";
import { changesVersion } from "./version";

const GUIDE = "See docs/operations.md, 'Change the storage class'.";
const PLAN =
    "pulumi up takes a backup if backups are configured, tests a new volume, and recreates the StatefulSet without stopping its pods. Then it replaces one member's volume at a time, the leader's last, and finally releases the old volumes";

const targetOf = (inputs: Recorded) => inputs as unknown as StorageTarget;

/** The changes that need new volumes. After a failed update the size may go back, because volumes that did grow do no harm. */
function changesOf(before: Recorded, after: Recorded, succeeded: boolean): string[] {
    const from = targetOf(before);
    const to = targetOf(after);
    const shrinks = succeeded && parseQuantity(String(to.storageSize))! < parseQuantity(String(from.storageSize))!;
    const changed: Record<keyof StorageTarget, boolean> = {
        storageClass: from.storageClass !== to.storageClass,
        storageSelector:
            placementOf({ storageSelector: from.storageSelector }) !==
            placementOf({ storageSelector: to.storageSelector }),
        storageSize: shrinks,
    };
    return Object.entries(changed)
        .filter(([, isChanged]) => isChanged)
        .map(([key]) => `${key} changes from ${shown(before[key])} to ${shown(after[key])}`);
}

function storageRefusals(change: Change): string[] {
    const { before, after, succeeded } = change;
    if (after.confirmStorageMigration !== undefined) {
        const starts = before.confirmStorageMigration !== after.confirmStorageMigration;
        return starts && changesVersion(change)
            ? [
                  "  version cannot change together with the volumes. Run pulumi up for one change, and then for the other.",
              ]
            : [];
    }
    if (before.confirmStorageMigration !== undefined && !succeeded) {
        // Whether a revert needs a migration too is known only later; see resources/storage/template.ts.
        return before.confirmStorageMigration === confirmationOf(targetOf(after))
            ? [
                  `  confirmStorageMigration cannot be removed yet: the last pulumi up failed, so members may still have their old volumes. Set it again, or revert the storage settings too. ${GUIDE}\n    ${confirmCommand(targetOf(after))}`,
              ]
            : [];
    }
    const changes = changesOf(before, after, succeeded);
    return changes.length === 0
        ? []
        : [
              `  ${changes.join(", and ")}, which needs new volumes. ${PLAN}. It needs at least three members. ${GUIDE} To confirm:\n    ${confirmCommand(targetOf(after))}`,
          ];
}

const storageWarning = (before: Recorded, after: Recorded): string | undefined =>
    after.confirmStorageMigration === undefined || after.confirmStorageMigration === before.confirmStorageMigration
        ? undefined
        : `the members move to volumes of ${String(after.confirmStorageMigration)}: ${PLAN}.`;

function isResized({ before, after }: Change): boolean {
    const [from, to] = [before, after].map(({ storageSize }) => parseQuantity(String(storageSize)));
    return from !== undefined && to !== undefined && from !== to;
}

/** Warns of a resize after a failed update, which may have failed because of the size. */
const sizeWarning = (change: Change): string | undefined =>
    change.succeeded || !isResized(change)
        ? undefined
        : `storageSize was ${String(change.before.storageSize)} when pulumi up failed. Bound volumes can be expanded. If the storage refused that size, the unbound PVCs keep requesting it, because Kubernetes cannot resize them.\n${change.cleanup}`;

export const STORAGE_GUARD: Guard = {
    record: (options) => inputsOf(options, [...TARGET_KEYS, "confirmStorageMigration"]),
    refusals: (change) => {
        const { before, after } = change;
        const tooOld = isResized(change)
            ? format1ResizeRefusal(before.claims, before.storageSize, after.storageSize)
            : undefined;
        return [...storageRefusals(change), ...(tooOld ? [tooOld] : [])];
    },
    warnings: (change) => {
        const { before, after } = change;
        const isMigration = (before.confirmStorageMigration ?? after.confirmStorageMigration) !== undefined;
        return [isMigration ? storageWarning(before, after) : sizeWarning(change)];
    },
};
