/**
 * What `etcd-cluster restore` copies, so that it needs no Pulumi: suspended Jobs, and a Role without a binding. The command
 * fills in the variables and binds the Role for as long as its Job exists.
 */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf, ordinalsOf } from "../../names";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import type { Context, Stage } from "../shared/context";
import { metadata } from "../shared/metadata";
import { restoreRules } from "./rbac";
import { deadlineOf, restorePod, safetyBackupPod } from "./restore";
import { RESTORING_KEYS, withBackup } from "./store-pod";

const PLACEHOLDER = "template";

export function registerRestoreTemplates(
    { name, options, parent }: Context,
    token: pulumi.Input<string>,
    dependsOn: Stage,
): pulumi.Resource[] {
    const {
        restoreTemplate,
        replayTemplate,
        safetyTemplate,
        restoreNow: job,
        safetyNow: safetyJob,
    } = namesOf(options.name);
    const rollback = { confirmation: PLACEHOLDER, safetyJob };
    const restores = (options.layout.backup?.isContinuous ? [false, true] : [false]).map((replays) => {
        const template = replays ? replayTemplate : restoreTemplate;
        const restore = { backupName: PLACEHOLDER, request: PLACEHOLDER, job, rollback, replays };
        const pod = withBackup(options, RESTORING_KEYS, (plain) => restorePod(plain, token, restore));
        const { spec } = awaitedJob(options, "restore", template, pod, { deadlineSeconds: deadlineOf(restore) });
        const suspended = backgroundJob(options, "restore", template, pod, "suspended");
        return new k8s.batch.v1.Job(
            `${name}-${replays ? "replay" : "restore"}-template`,
            { ...suspended, spec: { ...spec, suspend: true, template: pod } },
            { parent, dependsOn },
        );
    });
    const safety = withBackup(options, RESTORING_KEYS, (plain) => safetyBackupPod(plain, token, PLACEHOLDER, job));
    const safetyBackup = new k8s.batch.v1.Job(
        `${name}-safety-template`,
        backgroundJob(options, "backup", safetyTemplate, safety, "suspended"),
        { parent, dependsOn },
    );
    const rules = restoreRules(options, ordinalsOf(), job, safetyJob);
    new k8s.rbac.v1.Role(
        `${name}-restore-template`,
        { metadata: metadata(options, restoreTemplate), rules },
        { parent },
    );
    return [...restores, safetyBackup];
}
