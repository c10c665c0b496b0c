/** A sidecar that a webhook injects keeps a Job running after its work is done. */
import type { V1Job, V1Pod } from "@kubernetes/client-node";

export const SIDECAR_ADVICE =
    "Move the label or annotation that injects it from podLabels or podAnnotations to memberLabels or memberAnnotations, or turn the injection off with jobLabels or jobAnnotations.";

/** The name of a container that a webhook has added, if all of the Job's own containers have ended. */
export function remainingSidecar({ spec }: V1Job, { status }: V1Pod): string | undefined {
    const own = spec?.template.spec?.containers.map(({ name }) => name) ?? [];
    const remaining = (status?.containerStatuses ?? []).filter(({ state }) => !state?.terminated);
    return remaining.some(({ name }) => own.includes(name)) ? undefined : remaining[0]?.name;
}

export const describeSidecar = ({ metadata }: V1Job, sidecar: string): string =>
    `Job ${metadata?.name} cannot end, because the injected container ${sidecar} keeps running`;
