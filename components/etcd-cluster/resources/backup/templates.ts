/**
 * What `etcd-cluster restore` copies, so that it needs no Pulumi: suspended Jobs, and a Role without a binding. The command
 * fills in the variables and binds the Role for as long as its Job exists.
 */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { CONTINUOUS } from "../../../../backup-restore/contract";
import { namesOf, ordinalsOf } from "../../names";
import type { Options } from "../../settings/options";
import type { Logins } from "../clients/logins";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import { variables } from "../pods/variables";
import type { Context, Stage } from "../shared/context";
import { metadata } from "../shared/metadata";
import { restoreRules } from "./rbac";
import { RESTORE_DEADLINE_SECONDS, restorePod } from "./restore-pod";

const PLACEHOLDER = "template";

/** Every stack has the template for a file. The other is for a source or a safety backup in a store. */
export function registerRestoreTemplates(
    { name, options, parent }: Context,
    token: pulumi.Input<string>,
    logins: Logins | undefined,
    dependsOn: Stage,
): pulumi.Resource[] {
    const { restoreTemplate, restoreNow } = namesOf(options.name);
    const { backup, recoverStore } = options.layout;
    const jobs = { restore: restoreTemplateJob(options, token, logins, false) } as Record<string, k8s.batch.v1.JobArgs>;
    if (backup ?? recoverStore) {
        jobs.replay = restoreTemplateJob(options, token, logins, true);
    }
    const rules = restoreRules(options, ordinalsOf(), restoreNow);
    return [
        new k8s.rbac.v1.Role(
            `${name}-restore-template`,
            { metadata: metadata(options, restoreTemplate), rules },
            { parent },
        ),
        ...Object.entries(jobs).map(
            ([role, job]) => new k8s.batch.v1.Job(`${name}-${role}-template`, job, { parent, dependsOn }),
        ),
    ];
}

function restoreTemplateJob(
    options: Options,
    token: pulumi.Input<string>,
    logins: Logins | undefined,
    usesStore: boolean,
): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    const name = usesStore ? names.replayTemplate : names.restoreTemplate;
    const pod = restorePod(options, token, {
        job: names.restoreNow,
        request: PLACEHOLDER,
        source: PLACEHOLDER,
        usesStore,
        logins,
        approval: variables({ COMMANDED: "yes", SAFETY_STORE: usesStore && options.layout.backup && "yes" }),
    });
    const { spec } = awaitedJob(options, "restore", name, pod, { deadlineSeconds: RESTORE_DEADLINE_SECONDS });
    const annotations = usesStore && options.layout.backup?.isContinuous ? { [CONTINUOUS]: "yes" } : undefined;
    const suspended = backgroundJob(options, "restore", name, pod, "suspended", annotations);
    return { ...suspended, spec: { ...spec, suspend: true, template: pod } };
}
