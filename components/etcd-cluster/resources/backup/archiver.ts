/** The Deployment that archives every write. It has the backup pods' labels and account, so the same policies and identity apply. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { ARCHIVER_CONTAINER, archiverLabelsOf, METRICS_PORT, namesOf } from "../../names";
import { isSet, type Options } from "../../settings/options";
import { millisecondsIn } from "../../settings/values/durations";
import { awayFromMembers, scriptEnvironment } from "../pods/pod";
import { variables } from "../pods/variables";
import { TOKEN_MOUNT, tokenVolume } from "../pods/volumes";
import type { Context, Stage } from "../shared/context";
import { annotationsOf, FORCED, metadata, NOT_AWAITED } from "../shared/metadata";
import { programVolume } from "./archiver-bundle";
import { courier, programContainer, programTools } from "./archiver-containers";
import { metricsPolicy } from "./policies";
import {
    backupAccount,
    RESTORING_KEYS,
    storePod,
    withBackup,
    withWorkSpace,
    workMebibytes,
    type RestoringOptions,
} from "./store-pod";

/** The space that the archiver needs beyond a backup's: the verified copy, and the segments that wait during an outage of the store. */
const extraMebibytes = ({ quotaBackendBytes }: RestoringOptions): number =>
    Math.ceil(quotaBackendBytes / 2 ** 20) + 1280;

/** Asks the clouds' webhooks not to give the store's identity to the container that has the root password. */
const WITHOUT_IDENTITY = {
    "eks.amazonaws.com/skip-containers": ARCHIVER_CONTAINER,
    "azure.workload.identity/skip-containers": ARCHIVER_CONTAINER,
};

/** The archiver does not wait for the members, so that it starts with their first write. */
export function registerArchiver(
    { name, options, parent }: Context,
    token: pulumi.Input<string>,
    dependsOn: Stage,
): pulumi.Resource {
    if (isSet(options, "monitoringNamespace")) {
        const policy = metricsPolicy(options, namesOf(options.name).archiver, archiverLabelsOf(options.name));
        new k8s.networking.v1.NetworkPolicy(`${name}-archiver`, policy, { parent });
    }
    return new k8s.apps.v1.Deployment(`${name}-archiver`, archiver(options, token), { parent, dependsOn });
}

function archiver(options: Options, token: pulumi.Input<string>): k8s.apps.v1.DeploymentArgs {
    const labels = archiverLabelsOf(options.name);
    return {
        metadata: {
            ...metadata(options, namesOf(options.name).archiver, labels, "archiver"),
            annotations: annotationsOf(options, { ...NOT_AWAITED, ...FORCED }),
        },
        spec: {
            replicas: 1,
            // The old pod continues until the new one has caught up.
            strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
            selector: { matchLabels: labels },
            template: withBackup(options, RESTORING_KEYS, (plain) => archiverPod(plain, token)),
        },
    };
}

function archiverPod(options: RestoringOptions, token: pulumi.Input<string>): k8s.types.input.core.v1.PodTemplateSpec {
    const { backup, name } = options;
    const env = scriptEnvironment(options, token);
    const seconds = (duration: string) => String(millisecondsIn(duration) / 1000);
    const program = programContainer(
        options,
        ARCHIVER_CONTAINER,
        ["record"],
        [
            ...env,
            ...variables({
                WINDOW_SECONDS: seconds(backup.recoveryWindow!),
                VERIFY_SECONDS: seconds(backup.verifyInterval),
                RETENTION: backup.retention,
            }),
        ],
    );
    const store = courier(options, [...env, { name: "RESULTS_NAME", value: namesOf(name).backup }]);
    const probe = (path: string) => ({ httpGet: { path, port: METRICS_PORT }, timeoutSeconds: 10 });
    const needed = workMebibytes(options) + extraMebibytes(options);
    const pod = {
        serviceAccountName: backupAccount(options),
        // Only the courier gets a token, to record each base like any backup.
        automountServiceAccountToken: false,
        restartPolicy: "Always",
        // A verification takes a whole CPU, and a node that is lost should not take both a member and the buffered writes.
        affinity: awayFromMembers(name, "soft"),
        initContainers: programTools(options),
        containers: [
            {
                ...withWorkSpace(options, program, needed),
                ports: [{ name: "metrics", containerPort: METRICS_PORT }],
                readinessProbe: probe("/ready"),
                livenessProbe: { ...probe("/status"), failureThreshold: 12 },
            },
            { ...store, volumeMounts: [...(store.volumeMounts as k8s.types.input.core.v1.VolumeMount[]), TOKEN_MOUNT] },
        ],
        volumes: [programVolume(options), tokenVolume()],
    };
    const { metadata: own, spec } = storePod(options, "archiver", pod, needed) as {
        metadata: { annotations: object };
        spec: k8s.types.input.core.v1.PodSpec;
    };
    return { metadata: { ...own, annotations: { ...WITHOUT_IDENTITY, ...own.annotations } }, spec };
}
