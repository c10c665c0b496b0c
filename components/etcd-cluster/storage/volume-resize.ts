/** Guards changes of `storageSize`. Volumes grow in place; storage-migration.ts guards shrinking. */
import { format1ResizeRefusal } from "../compat/format-1";
import { parseQuantity } from "../config/quantity";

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
    return sizes.succeeded || !isChanged(sizes)
        ? undefined
        : `storageSize was ${String(sizes.before)} when pulumi up failed. Bound volumes can be expanded. If the storage refused that size, the unbound PVCs keep requesting it, because Kubernetes cannot resize them.\n${cleanup()}`;
}

/** False if the sizes are equal or one of them is missing. */
function isChanged({ before, desired }: Sizes): boolean {
    const [from, to] = [before, desired].map((size) => parseQuantity(String(size)));
    return from !== undefined && to !== undefined && from !== to;
}

/** One message if the desired size is refused, otherwise none. */
export function sizeRefusals(sizes: Sizes): string[] {
    const refusal = isChanged(sizes) ? format1ResizeRefusal(sizes.layout, sizes.before, sizes.desired) : undefined;
    return refusal === undefined ? [] : [refusal];
}
