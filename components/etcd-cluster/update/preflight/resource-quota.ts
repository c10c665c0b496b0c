/**
 * Checks that each ResourceQuota allows larger members. A dry run would count one pod too many, because a rollout replaces pods.
 * The first member that does not fit would stay down.
 */
import type { V1StatefulSet } from "@kubernetes/client-node";

import { parseQuantity } from "../../settings/values/quantity";
import { tryRequest, type ApiServer } from "../api/api-server";

const COUNTED = ["requests.cpu", "requests.memory", "limits.cpu", "limits.memory"];

function amountPerPod({ spec }: V1StatefulSet, counted: string): number {
    const [list, name] = counted.split(".") as ["requests" | "limits", string];
    const amounts = spec!.template.spec!.containers.map(({ resources }) => resources?.[list]?.[name] ?? "0");
    return amounts.reduce((sum, amount) => sum + parseQuantity(String(amount))!, 0);
}

const shown = (counted: string, amount: number): string =>
    counted.endsWith("cpu") ? `${Math.ceil(amount * 1000)}m` : `${Math.ceil(amount / 2 ** 20)}Mi`;

/** Describes what the quotas lack, if anything. A quota with scopes may not apply to the members, and is ignored. */
export async function quotaShortfall(
    { core }: ApiServer,
    next: V1StatefulSet,
    previous: V1StatefulSet,
): Promise<string | undefined> {
    const members = Math.min(next.spec!.replicas!, previous.spec!.replicas!);
    const growthOf = (counted: string): number =>
        members * (amountPerPod(next, counted) - amountPerPod(previous, counted));
    const growing = COUNTED.filter((counted) => growthOf(counted) > 0);
    const namespace = next.metadata!.namespace!;
    const quotas = growing.length === 0 ? undefined : await tryRequest(core.listNamespacedResourceQuota({ namespace }));
    const lacking = (quotas?.items ?? [])
        .filter(({ spec }) => !spec?.scopes?.length && !spec?.scopeSelector)
        .flatMap(({ metadata, status: { hard = {}, used = {} } = {} }) =>
            growing.flatMap((counted) => {
                // `memory` is another name for `requests.memory`.
                const key = counted in hard ? counted : counted.replace("requests.", "");
                const missing =
                    growthOf(counted) + parseQuantity(used[key] ?? "0")! - parseQuantity(hard[key] ?? "1E")!;
                // Sums of millicores are not exact.
                return missing > 1e-6
                    ? [`ResourceQuota ${metadata!.name} lacks ${shown(counted, missing)} of ${key}`]
                    : [];
            }),
        );
    return lacking.length === 0 ? undefined : `${lacking.join(", and ")} (raise it, or set lower resources)`;
}
