/** Guards changes of `storageSize`. Volumes grow in place and never shrink. */
import { format1ResizeRefusal } from "../../compat/format-1";
import { parseQuantity } from "../validation/quantity";

export interface Sizes {
    /** The size of the last `pulumi up`. */
    before?: unknown;
    /** Whether that update succeeded. */
    succeeded: boolean;
    /** The recorded `claims` input, which identifies the stack's format. */
    layout?: unknown;
    desired?: unknown;
}

/**
 * A warning if the size changes after a failed update, which may or may not have failed because of the size. `cleanup` returns
 * the commands that delete a cluster that never bootstrapped.
 */
export function sizeWarning(sizes: Sizes, cleanup: () => string): string | undefined {
    return sizes.succeeded || changeOf(sizes) === undefined
        ? undefined
        : `storageSize was ${String(sizes.before)} when pulumi up failed. Bound volumes can be expanded. If the storage refused that size, the unbound PVCs keep requesting it, because Kubernetes cannot resize them.\n${cleanup()}`;
}

/** Undefined if the sizes are equal or one of them is missing. */
function changeOf({ before, desired }: Sizes): "grow" | "shrink" | undefined {
    const [from, to] = [before, desired].map((size) => parseQuantity(String(size)));
    if (from === undefined || to === undefined || from === to) {
        return undefined;
    }
    return to > from ? "grow" : "shrink";
}

/** One message if the desired size is refused, otherwise none. */
export function sizeRefusals(sizes: Sizes): string[] {
    const { before, succeeded, layout, desired } = sizes;
    const direction = changeOf(sizes);
    if (direction === undefined) {
        return [];
    }
    const change = `  storageSize cannot be changed from ${JSON.stringify(before)} to ${JSON.stringify(desired)}`;
    const format1Refusal = format1ResizeRefusal(layout, before, desired);
    if (format1Refusal !== undefined) {
        return [format1Refusal];
    }
    // After a failure, reverting is allowed: the StorageClass may not support expansion, and volumes that did grow do no harm.
    return direction === "grow" || !succeeded
        ? []
        : [
              `${change}: a volume cannot shrink. Keep the size, or create a new stack and restore a backup or snapshot into it.`,
          ];
}
