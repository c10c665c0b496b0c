/** The Job that checks the Secret with the new certificate before a TLS migration changes the StatefulSet. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import { namesOf, rolloutLabelsOf } from "../names";
import { AWAITED, ONE_TRY } from "../pods/jobs";
import type { Context } from "../shared/context";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { SMALL } from "../pods/pod";
import { scriptsFor } from "../shared/scripts";
import { podVolumes, scriptMounts, SECRET_MODE, tlsSecretOf, TLS_DIR } from "../pods/volumes";
import { workload } from "../shared/workload";

const MOUNT = { name: "tls", mountPath: TLS_DIR, readOnly: true };

/** Returns what the StatefulSet must wait for. Pulumi itself writes a generated certificate, so that needs no check. */
export function registerSecretCheck(
    { name, options, parent }: Context,
    dependsOn: pulumi.Input<pulumi.Resource>[],
): pulumi.Resource[] {
    if (options.tlsMigration === undefined || options.tls === "generated") {
        return [];
    }
    const manifest = workload(options, namesOf(options.name).tlsCheck, secretCheckJob);
    return [new k8s.batch.v1.Job(`${name}-tls-check`, manifest, { parent, dependsOn })];
}

export function secretCheckJob(options: EtcdOptions): k8s.batch.v1.JobArgs {
    const { tlsCheck, serviceAccount } = namesOf(options.name);
    const secretName = tlsSecretOf(options.name, options);
    const labels = rolloutLabelsOf(options.name);
    const container = scriptContainer(options, "migration/check-secret.sh", {
        name: "check-secret",
        image: options.toolboxImage,
        env: [
            { name: "SECRET_NAME", value: secretName },
            { name: "SECRET_DIR", value: TLS_DIR },
        ],
        resources: withDefaultResources(SMALL, options.helperResources),
        volumeMounts: [...scriptMounts, MOUNT],
    });
    return {
        metadata: {
            ...metadata(options, tlsCheck),
            labels: labelled(options, labels, "migration"),
            annotations: AWAITED,
        },
        spec: {
            ...ONE_TRY,
            template: jobPod(options, "migration", labels, {
                serviceAccountName: serviceAccount,
                automountServiceAccountToken: false,
                containers: [container],
                volumes: [
                    ...podVolumes(options, scriptsFor("migration"), scriptMounts),
                    { name: MOUNT.name, secret: { secretName, defaultMode: SECRET_MODE, optional: true } },
                ],
            }),
        },
    };
}
