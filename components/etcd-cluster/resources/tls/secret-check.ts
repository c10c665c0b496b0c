/** The Job that checks the Secret with the new certificate before a TLS migration changes the StatefulSet. */
import * as k8s from "@pulumi/kubernetes";

import { namesOf } from "../../names";
import { resolved } from "../../settings/options";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { awaitedJob } from "../pods/jobs";
import { JOB_POD_KEYS, type JobPodOptions } from "../pods/templates";
import { variables } from "../pods/variables";
import { scriptMounts, SECRET_MODE, TLS_DIR, tlsSecretOf } from "../pods/volumes";
import { allOf, type After, type Context, type Stage } from "../shared/context";

const MOUNT = { name: "tls", mountPath: TLS_DIR, readOnly: true };

/** Pulumi itself writes a generated certificate, so that needs no check. */
export function registerSecretCheck({ name, options, parent }: Context, after: After<"prepared">): Stage {
    if (options.tlsMigration === undefined || options.tls === "generated") {
        return [];
    }
    const job = awaitedJob(
        options,
        "migration",
        namesOf(options.name).tlsCheck,
        resolved(options, JOB_POD_KEYS, checkPod),
    );
    return [new k8s.batch.v1.Job(`${name}-tls-check`, job, { parent, dependsOn: allOf(after) })];
}

function checkPod(options: JobPodOptions): k8s.types.input.core.v1.PodTemplateSpec {
    const secretName = tlsSecretOf(options);
    const container = scriptContainer(options, "migration/check-secret.sh", {
        name: "check-secret",
        env: variables({ SECRET_NAME: secretName, SECRET_DIR: TLS_DIR }),
        volumeMounts: [...scriptMounts, MOUNT],
    });
    return jobPod(options, "migration", {
        serviceAccountName: namesOf(options.name).serviceAccount,
        automountServiceAccountToken: false,
        containers: [container],
        volumes: [{ name: MOUNT.name, secret: { secretName, defaultMode: SECRET_MODE, optional: true } }],
    });
}
