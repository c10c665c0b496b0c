/** Creates, changes and deletes Kubernetes objects the way Pulumi does. */
import { ACCEPT_VOLUMES } from "../../../components/etcd-cluster/resources/members/request";
import { namesOf, RECOVER_FROM } from "../../../components/etcd-cluster/names";
import type { Cluster } from "../../support/shell/cluster";
import { environment } from "../../support/shell/environment";
import { clusterObjects } from "../../support/shell/objects";

export type Data = Record<string, string>;

export class Objects {
    /** The recovery request that is currently in the config. */
    request: string | undefined;

    constructor(
        private readonly cluster: Cluster,
        public size: number,
    ) {}

    /** `pulumi up`: creates the missing objects. */
    async up(replicas: number): Promise<void> {
        const objects = clusterObjects(this.cluster.names, replicas, this.size);
        await environment().api.apply(objects);
        await this.ask(this.request);
    }

    /** `pulumi destroy`, which keeps the volumes and PVCs. */
    async destroy(): Promise<void> {
        const { recoveryRequest } = namesOf(this.cluster.set);
        await this.deleteSet();
        await this.cluster.kubectl(
            "delete",
            "configmap",
            this.cluster.clusterStateName,
            recoveryRequest,
            "--ignore-not-found",
        );
    }

    async deleteSet(): Promise<void> {
        await this.cluster.kubectl(
            ...["delete", "statefulset", this.cluster.set, "--cascade=background", "--ignore-not-found"],
        );
    }

    /** Creates the PVC of an ordinal. */
    async claim(ordinal: number): Promise<void> {
        const claim = {
            apiVersion: "v1",
            kind: "PersistentVolumeClaim",
            metadata: {
                name: this.pvcName(ordinal),
                labels: { "k8s-app": this.cluster.set, app: "etcd" },
            },
            spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
        };
        const { namespace } = this.cluster;
        await environment().api.apply(claim, "--namespace", namespace);
    }

    async deletePvcs(...ordinals: number[]): Promise<void> {
        for (const name of ordinals.map((ordinal) => this.pvcName(ordinal))) {
            // The controller that would remove the finalizer does not run here.
            const patch = JSON.stringify({ metadata: { finalizers: null } });
            await this.cluster.kubectl("patch", "pvc", name, "--type=merge", "-p", patch);
            await this.cluster.kubectl("delete", "pvc", name, "--wait=false");
        }
    }

    /** Sets or unsets `recoverFrom` and `recoverSnapshot`. */
    async ask(request: string | undefined): Promise<void> {
        this.request = request;
        const holder = namesOf(this.cluster.set).recoveryRequest;
        const change = request === undefined ? `${RECOVER_FROM}-` : `${RECOVER_FROM}=${request}`;
        await this.cluster.kubectl("annotate", "--overwrite", "configmap", holder, change);
    }

    /** Sets `acceptVolumes` in the config. */
    async accept(word: string): Promise<void> {
        const holder = namesOf(this.cluster.set).recoveryRequest;
        await this.cluster.kubectl("annotate", "--overwrite", "configmap", holder, `${ACCEPT_VOLUMES}=${word}`);
    }

    /** The data of the cluster-state ConfigMap. Throws if it does not exist. */
    clusterState(): Promise<Data> {
        return this.cluster.readClusterState();
    }

    /** A null value deletes its key. */
    async patchClusterState(lines: Record<string, string | null>): Promise<void> {
        const patch = JSON.stringify({ data: lines });
        await this.cluster.kubectl("patch", "configmap", this.cluster.clusterStateName, "--type=merge", "-p", patch);
    }

    /** Replaces all keys, as a restore from a backup would. */
    async replaceClusterState(data: Data): Promise<void> {
        const now = await this.clusterState();
        const gone = Object.keys(now).filter((key) => !(key in data));
        await this.patchClusterState({ ...Object.fromEntries(gone.map((key) => [key, null])), ...data });
    }

    async deleteClusterState(): Promise<void> {
        await this.cluster.kubectl("delete", "configmap", this.cluster.clusterStateName, "--ignore-not-found");
    }

    private pvcName(ordinal: number): string {
        return `datadir-${this.cluster.set}-${ordinal}`;
    }
}
