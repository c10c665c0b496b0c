/** Guards changes that need new volumes: another class or selector, or a smaller size. They take `confirmStorageMigration`. */
import { confirmationOf, confirmCommand, placementOf, type StorageTarget } from "./target";
import { parseQuantity } from "../config/quantity";

/** The component's recorded inputs. */
type Inputs = Record<string, unknown>;

const GUIDE = "See docs/operations.md, 'Change the storage class'.";
const PLAN =
    "pulumi up takes a backup if backups are configured, tests a new volume, and recreates the StatefulSet without stopping its pods. Then it replaces one member's volume at a time, the leader's last, and finally releases the old volumes";

const targetOf = (inputs: Inputs) => inputs as unknown as StorageTarget;

/** The changes that need new volumes. After a failed update the size may go back, because volumes that did grow do no harm. */
function changesOf(before: Inputs, after: Inputs, succeeded: boolean): string[] {
    const [from, to] = [targetOf(before), targetOf(after)];
    const shrinks = succeeded && parseQuantity(String(to.storageSize))! < parseQuantity(String(from.storageSize))!;
    const changed: Record<keyof StorageTarget, boolean> = {
        storageClass: from.storageClass !== to.storageClass,
        storageSelector:
            placementOf({ storageSelector: from.storageSelector }) !==
            placementOf({ storageSelector: to.storageSelector }),
        storageSize: shrinks,
    };
    const shown = (value: unknown) => JSON.stringify(value) ?? "the default";
    return Object.entries(changed)
        .filter(([, isChanged]) => isChanged)
        .map(([key]) => `${key} changes from ${shown(before[key])} to ${shown(after[key])}`);
}

/** One message if the change is refused, otherwise none. `succeeded` refers to the last `pulumi up`. */
export function storageRefusals(before: Inputs, after: Inputs, succeeded: boolean): string[] {
    if (after.confirmStorageMigration !== undefined) {
        const starts = before.confirmStorageMigration !== after.confirmStorageMigration;
        return starts && before.version !== after.version
            ? [
                  "  version cannot change together with the volumes. Run pulumi up for one change, and then for the other.",
              ]
            : [];
    }
    if (before.confirmStorageMigration !== undefined && !succeeded) {
        // Whether a revert needs a migration too is known only later; see storage/template.ts.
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

/** Says what a newly confirmed migration does. */
export const storageWarning = (before: Inputs, after: Inputs): string | undefined =>
    after.confirmStorageMigration === undefined || after.confirmStorageMigration === before.confirmStorageMigration
        ? undefined
        : `the members move to volumes of ${String(after.confirmStorageMigration)}: ${PLAN}.`;
