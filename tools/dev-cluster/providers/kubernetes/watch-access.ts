// The official provider waits through informers, which hang without the verbs list and watch. The stand-in polls, so it asks for
// those permissions and fails where the official provider would hang.
import type { Target } from "./apply";
import { nested } from "./state";

/** What the official provider watches besides the object's own kind and the events. */
const ALSO_WATCHED: Record<string, string[]> = { Job: ["pods"], Service: ["endpoints"] };

/** A provider process talks to one cluster, as one user. */
const granted = new Set<string>();

export async function requireWatchAccess(target: Target, until: "ready" | "gone" = "ready"): Promise<void> {
    const { rest, type } = target;
    const namespace = type.namespaced ? target.namespace : "";
    const group = type.apiVersion.includes("/") ? type.apiVersion.split("/")[0]! : "";
    const also = until === "ready" ? ["events", ...(ALSO_WATCHED[type.kind] ?? [])] : [];
    const others = also.map((resource) => ({ group: "", resource }));
    const needed = [{ group, resource: type.plural }, ...others].flatMap((each) =>
        ["list", "watch"].map((verb) => ({ ...each, verb, namespace })),
    );
    for (const resourceAttributes of needed.filter((each) => !granted.has(JSON.stringify(each)))) {
        const review = await rest({
            method: "POST",
            path: "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            body: { spec: { resourceAttributes } },
        });
        if (nested(review, "status", "allowed") !== true) {
            const { verb, resource } = resourceAttributes;
            throw new Error(`the official provider would hang here, because this user may not ${verb} ${resource}`);
        }
        granted.add(JSON.stringify(resourceAttributes));
    }
}
