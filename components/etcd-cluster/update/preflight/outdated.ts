/** Predicts which members the rollout will restart for their pod template. */
import type { V1PodTemplateSpec, V1StatefulSet } from "@kubernetes/client-node";

import { differingFields } from "../../contract/template-fields";
import { ordinalsOf } from "../../names";
import { membersOf, tryRequest, type ApiServer } from "../api/api-server";
import type { Effect } from "./statement";

/** The pod templates of a StatefulSet that the update changes. */
export interface TemplateChange {
    recorded?: V1PodTemplateSpec;
    /** Undefined if it is not known yet. */
    desired?: V1PodTemplateSpec;
    /** The desired template with the API server's defaults. Undefined if the provider has skipped the dry run. */
    dryRun?: V1PodTemplateSpec;
}

/** The templates of the StatefulSet's newest revision, and of the pods that remain. */
export interface Revisions {
    newest: V1PodTemplateSpec;
    running: V1PodTemplateSpec[];
}

export const etcdImageOf = (template?: V1PodTemplateSpec): string | undefined =>
    template?.spec?.containers.find(({ name }) => name === "etcd")?.image;

/** Reads revisions, because admission webhooks change the pods themselves. Undefined if one cannot be read. */
export function readRevisions(api: ApiServer, set: V1StatefulSet, size: number): Promise<Revisions | undefined> {
    const name = set.metadata!.name!;
    const namespace = set.metadata!.namespace!;
    const readTemplate = async (revision?: string): Promise<V1PodTemplateSpec> => {
        const { data } = await api.apps.readNamespacedControllerRevision({ name: revision!, namespace });
        return (data as V1StatefulSet).spec!.template;
    };
    const read = async (): Promise<Revisions> => {
        const remaining = ordinalsOf(size).map((ordinal) => `${name}-${ordinal}`);
        const revisions = (await membersOf(api.core, namespace, name))
            .filter(({ metadata }) => remaining.includes(metadata!.name!))
            .map(({ metadata }) => metadata!.labels?.["controller-revision-hash"]);
        const newest = await readTemplate(set.status?.updateRevision);
        return { newest, running: await Promise.all(revisions.map(readTemplate)) };
    };
    return tryRequest(read());
}

/** The live revisions show what an earlier update has left undone. Without them, all `size` members count as having the recorded template. */
export function findOutdated(
    size: number,
    change?: TemplateChange,
    revisions?: Revisions,
): Pick<Effect, "outdated" | "fields" | "image"> {
    if (change && !change.desired) {
        return { outdated: size };
    }
    const isChanged = differingFields(change?.recorded, change?.desired).length > 0;
    // A revision has the API server's defaults, so it can only be compared with a template that has them too.
    const defaulted = change?.dryRun ?? (isChanged ? undefined : revisions?.newest);
    const isLive = revisions !== undefined && defaulted !== undefined;
    const desired = isLive ? defaulted : change?.desired;
    const running = isLive ? revisions.running : ordinalsOf(size).map(() => change?.recorded);
    const to = etcdImageOf(desired);
    const from = running.map(etcdImageOf).find((image) => image !== to);
    // A new image explains the new version label.
    const comparable = (template?: V1PodTemplateSpec): V1PodTemplateSpec | undefined =>
        template && from !== undefined ? withoutVersionLabel(template) : template;
    const differences = running.map((template) => differingFields(comparable(template), comparable(desired)));
    return {
        outdated: differences.filter((fields) => fields.length > 0).length,
        fields: [...new Set(differences.flat())],
        image: from !== undefined && to !== undefined ? { from, to } : undefined,
    };
}

function withoutVersionLabel({ metadata, spec }: V1PodTemplateSpec): V1PodTemplateSpec {
    return { metadata: { ...metadata, labels: { ...metadata?.labels, "app.kubernetes.io/version": "" } }, spec };
}
