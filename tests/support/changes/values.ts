// The values between which each setting is changed: the examples of its declaration, unless it is listed here.
import { SETTINGS } from "../../../components/etcd-cluster/settings/topics";
import type { Key, PlainArgs } from "../../../components/etcd-cluster/settings/values/setting";
import { examplesOf } from "../../../tools/codegen/settings/examples";
import { BACKUP_NAME } from "../unit/configurations";

export interface Values {
    /** Each is changed to the next. Where it can, the next one removes a field that conflicts with one that it adds. */
    values: unknown[];
    /** The other settings without which the values are invalid. */
    needs?: PlainArgs;
}

const of = (...values: unknown[]): Values => ({ values });

const INTERNAL = { "networking.gke.io/load-balancer-type": "Internal" };

const RESOURCES = of({ limits: { cpu: "2" } }, { requests: { cpu: "3" } });

const pool = { matchExpressions: [{ key: "pool", operator: "Exists" }] };
const AFFINITIES = of(
    { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [pool] } } },
    { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: pool }] } },
);

const podWith = (source: object, variable: object, seccompProfile: object) => ({
    securityContext: { seccompProfile },
    volumes: [{ name: "scratch", ...source }],
    containers: [{ name: "etcd", env: [{ name: "TZ", ...variable }] }],
});

const s3 = { bucket: "backups", secret: "store-keys", region: "eu-west-1" };
const backup = { schedule: "@daily", recoveryWindow: "7d", s3 };
/** So that a change to the pods also reaches the CronJobs and the Deployments. */
const ALL_WORKLOADS = { backup, defragmentation: "@hourly" };

/** The settings whose changes need more than their examples show. */
const SPECIAL: Partial<Record<Key, Values>> = {
    replicas: of(1, 5, 1),
    // A stack needs its own namespace, so `previews.test.ts` makes this change itself.
    namespace: of(),
    resources: { ...RESOURCES, needs: ALL_WORKLOADS },
    memberAffinity: AFFINITIES,
    jobAffinity: AFFINITIES,
    helperResources: { ...RESOURCES, needs: ALL_WORKLOADS },
    pod: {
        values: [
            podWith(
                { emptyDir: { sizeLimit: "16Mi" } },
                { value: "a" },
                { type: "Localhost", localhostProfile: "etcd" },
            ),
            podWith(
                { configMap: { name: "a" } },
                { valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
                { type: "RuntimeDefault" },
            ),
        ],
        needs: ALL_WORKLOADS,
    },
    clientServiceType: { ...of("LoadBalancer", "NodePort", "LoadBalancer"), needs: { serviceAnnotations: INTERNAL } },
    memberServices: of(
        { type: "LoadBalancer", annotations: { ...INTERNAL, a: "%d" } },
        { type: "NodePort" },
        { type: "ClusterIP" },
    ),
    recoverSnapshot: { ...of("backup:latest", "archive:latest"), needs: { recoverFrom: 0, backup } },
    confirmRollback: {
        ...of(`${BACKUP_NAME}@cdf818194e3a8c32`, `${BACKUP_NAME}@0df818194e3a8c32`),
        needs: { recoverFrom: 0, recoverSnapshot: "backup:latest", backup },
    },
    backup: of(
        backup,
        { schedule: "@hourly", recoveryWindow: "1d", azure: { account: "storage", container: "backups" } },
        { schedule: "@daily", volume: "backups" },
        { schedule: "@daily", gcs: { bucket: "backups" }, serviceAccountName: "mine" },
    ),
};

export const valuesOf = (key: Key): Values =>
    SPECIAL[key] ?? { values: [...examplesOf(SETTINGS[key])], needs: SETTINGS[key].needs };
