/**
 * Pulumi records a change only after it has made it, and shows a program nothing of an interrupted one. So the program notes each
 * change beforehand, in the annotations of the cluster-state ConfigMap, and removes the note once Pulumi has recorded the change.
 */
import { createHash } from "crypto";

import { rejectionOf, tryRequest, type ApiServer, type ObjectReference } from "../api/api-server";
import { loadClientLibrary } from "../api/client-library";

const CREATING = "creating.etcd-cluster/";
const INTERRUPTED = "interrupted.etcd-cluster/";

/** An object that did not exist when this stack began to create it. `resource` is its type and name in Pulumi. */
export interface Creation extends ObjectReference {
    resource: string;
}

/** An annotation's name has at most 63 characters. */
const digest = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 16);

/** The ID that the provider gives the object. */
export const objectId = ({ metadata: { namespace, name } }: ObjectReference): string =>
    namespace ? `${namespace}/${name}` : name;

const creationKey = (object: ObjectReference): string => CREATING + digest(`${object.kind} ${objectId(object)}`);

export class Journal {
    private constructor(
        readonly api: ApiServer,
        private readonly configMap: { name: string; namespace: string },
        private readonly entries: Record<string, string | null>,
        /** Whether the cluster-state ConfigMap was missing when this run began. */
        readonly wasMissing: boolean,
    ) {}

    /** Undefined if the API server does not say whether the ConfigMap exists. */
    static async read(api: ApiServer, configMap: { name: string; namespace: string }): Promise<Journal | undefined> {
        const request = api.core.readNamespacedConfigMap(configMap);
        const found = await tryRequest(request);
        const isMissing = (await rejectionOf(request))?.reason === "NotFound";
        return found || isMissing
            ? new Journal(api, configMap, { ...found?.metadata?.annotations }, isMissing)
            : undefined;
    }

    /** The pods can write to the ConfigMap too, so an entry that is malformed is ignored. */
    creations(): Creation[] {
        return Object.entries(this.entries).flatMap(([key, value]) => {
            try {
                const creation = JSON.parse(value!) as Creation;
                return key === creationKey(creation) ? [creation] : [];
            } catch {
                return [];
            }
        });
    }

    isCreating(object: ObjectReference): boolean {
        return Boolean(this.entries[creationKey(object)]);
    }

    beginCreation(creation: Creation): Promise<void> {
        return this.write(creationKey(creation), JSON.stringify(creation));
    }

    endCreation(object: ObjectReference): Promise<void> {
        return this.write(creationKey(object), null);
    }

    /** How many updates of the resource have begun and were never recorded. */
    interruptions(resource: string): number {
        return Number(this.entries[INTERRUPTED + digest(resource)]) || 0;
    }

    async setInterruptions(resource: string, count: number): Promise<void> {
        if (count !== this.interruptions(resource)) {
            await this.write(INTERRUPTED + digest(resource), count === 0 ? null : String(count));
        }
    }

    /** A failed write does not stop the update. The provider would take over the fields of a manager named like kubectl. */
    private async write(key: string, value: string | null): Promise<void> {
        this.entries[key] = value;
        const { PatchStrategy, setHeaderOptions } = await loadClientLibrary();
        const body = { metadata: { annotations: { [key]: value } } };
        await tryRequest(
            this.api.core.patchNamespacedConfigMap(
                { ...this.configMap, body, fieldManager: "etcd-cluster" },
                setHeaderOptions("Content-Type", PatchStrategy.MergePatch),
            ),
        );
    }
}
