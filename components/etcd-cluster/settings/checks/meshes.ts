/**
 * The pods opt out of service meshes: members have their own peer TLS and must reach each other before they are Ready, and a
 * sidecar would keep a Job from finishing. Setting any of a mesh's labels or annotations turns off the opt-out for that mesh.
 */
import type { Options } from "../options";

type Metadata = Record<string, string>;

const ISTIO = ["sidecar.istio.io/inject", "istio.io/rev", "istio.io/dataplane-mode"];
const LINKERD = ["linkerd.io/inject"];

/** `given` holds the user's labels and annotations of a pod. */
export function meshOptOut(given: Metadata): { labels: Metadata; annotations: Metadata } {
    const setsAny = (keys: string[]) => keys.some((key) => given[key] !== undefined);
    return {
        labels: setsAny(ISTIO) ? {} : { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" },
        annotations: setsAny(LINKERD) ? {} : { "linkerd.io/inject": "disabled" },
    };
}

/** A warning for each setting that asks for a sidecar in the Jobs too. Native sidecars work, so it is no error. */
export function meshWarnings({
    podLabels,
    podAnnotations,
    jobLabels,
    jobAnnotations,
}: Options<"podLabels" | "podAnnotations" | "jobLabels" | "jobAnnotations">): string[] {
    const overridden = { ...jobLabels, ...jobAnnotations };
    return Object.entries({ Labels: podLabels, Annotations: podAnnotations }).flatMap(([kind, given]) =>
        ["sidecar.istio.io/inject", "linkerd.io/inject"]
            .filter((key) => ["true", "enabled"].includes(given[key] ?? "") && overridden[key] === undefined)
            .map(
                (key) =>
                    `pod${kind} sets ${key} on the Jobs too, which never finish unless the mesh uses native sidecars. Move it to member${kind}, and repeat it in job${kind} if the Jobs need it.`,
            ),
    );
}
