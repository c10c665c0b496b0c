/** Which change of the volumes' size can be made: they grow in place, and never shrink. */
import { format1ResizeRefusal } from "../../compat/format-1";
import { parseQuantity } from "../validation/quantity";

export interface Sizes {
    /** What the last `pulumi up` was for. */
    before?: unknown;
    /** Whether that ended well. */
    settled: boolean;
    /** What that program noted of its layout. */
    layout?: unknown;
    wanted?: unknown;
}

/**
 * What to know of a change after a failure, or nothing: whether that was about the size nobody here can tell. `wayOut`: how to begin anew where
 * no cluster has ever formed.
 */
export function sizeWarning(sizes: Sizes, wayOut: () => string): string | undefined {
    return sizes.settled || changeOf(sizes) === undefined
        ? undefined
        : `storageSize was ${String(sizes.before)} when pulumi up failed. Volumes that exist are enlarged. Claims that have none, because the storage refused that size, ask for it for ever: Kubernetes lets nobody change them.\n${wayOut()}`;
}

/** Whether volumes are to grow or to shrink; nothing where the size is the same, or one of them is none. */
function changeOf({ before, wanted }: Sizes): "grow" | "shrink" | undefined {
    const [from, to] = [before, wanted].map((size) => parseQuantity(String(size)));
    if (from === undefined || to === undefined || from === to) {
        return undefined;
    }
    return to > from ? "grow" : "shrink";
}

/** One sentence when that size must not be tried, else nothing. */
export function sizeRefusals(sizes: Sizes): string[] {
    const { before, settled, layout, wanted } = sizes;
    const direction = changeOf(sizes);
    if (direction === undefined) {
        return [];
    }
    const change = `  storageSize cannot be changed from ${JSON.stringify(before)} to ${JSON.stringify(wanted)}`;
    const format1Refusal = format1ResizeRefusal(layout, before, wanted);
    if (format1Refusal !== undefined) {
        return [format1Refusal];
    }
    // After a failure it may be that nothing grew, because the storage class cannot; volumes that did are larger than need be.
    return direction === "grow" || !settled
        ? []
        : [
              `${change}: a volume cannot become smaller. Keep it, or make a second stack and bring the data there by a backup or a snapshot.`,
          ];
}
