/**
 * Checks that each ResourceQuota allows the members' new pods. A dry run would count one pod too many, because a new pod replaces
 * an old one. The first member that does not fit would stay down.
 */
import type { V1ResourceQuota, V1StatefulSet } from "@kubernetes/client-node";

import { parseQuantity } from "../settings/values/quantity";

/** What a quota's key counts. `memory` is another name for `requests.memory`. */
const COUNTED = /^(?:(?:count\/)?pods|(?:(requests|limits)\.)?(cpu|memory))$/;

function amountPerPod({ spec }: V1StatefulSet, key: string): number {
    const [counted, list = "requests", name] = COUNTED.exec(key) ?? [];
    if (name === undefined) {
        return counted ? 1 : 0;
    }
    const amounts = spec!.template.spec!.containers.map(
        ({ resources }) => resources?.[list as "requests" | "limits"]?.[name] ?? "0",
    );
    return amounts.reduce((sum, amount) => sum + parseQuantity(String(amount))!, 0);
}

/** The most that the members use above today's amount, after any one of them has been replaced. */
function growthOf(next: V1StatefulSet, previous: V1StatefulSet, key: string): number {
    const staying = Math.min(next.spec!.replicas!, previous.spec!.replicas!);
    const freed = (previous.spec!.replicas! - staying) * amountPerPod(previous, key);
    const perPod = amountPerPod(next, key) - amountPerPod(previous, key);
    return Math.max(perPod, staying * perPod) - freed;
}

function formatAmount(key: string, amount: number): string {
    if (key.endsWith("pods")) {
        return String(amount);
    }
    return key.endsWith("cpu") ? `${Math.ceil(amount * 1000)}m` : `${Math.ceil(amount / 2 ** 20)}Mi`;
}

/** Describes what the quotas lack, if anything. A quota with scopes may not apply to the members, and is ignored. */
export function quotaShortfall(
    quotas: V1ResourceQuota[],
    next: V1StatefulSet,
    previous: V1StatefulSet,
): string | undefined {
    const lacking = quotas
        .filter(({ spec }) => !spec?.scopes?.length && !spec?.scopeSelector)
        .flatMap(({ metadata, status: { hard = {}, used = {} } = {} }) =>
            Object.entries(hard).flatMap(([key, limit]) => {
                const free = parseQuantity(limit)! - parseQuantity(used[key] ?? "0")!;
                const missing = growthOf(next, previous, key) - free;
                // Sums of millicores are not exact.
                return amountPerPod(next, key) > 0 && missing > 1e-6
                    ? [`ResourceQuota ${metadata!.name} lacks ${formatAmount(key, missing)} of ${key}`]
                    : [];
            }),
        );
    return lacking.length === 0 ? undefined : lacking.join(", and ");
}
