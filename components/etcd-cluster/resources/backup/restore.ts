/** The restore Job, which exists while `recoverSnapshot` is set. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { storeSource } from "../../settings/formats/recovery-points";
import { input, isSet, type Options } from "../../settings/options";
import type { Logins } from "../clients/logins";
import { awaitedJob } from "../pods/jobs";
import { variables } from "../pods/variables";
import { RESTORE_DEADLINE_SECONDS, restorePod } from "./restore-pod";

export function restoreJob(
    options: Options,
    token: pulumi.Input<string>,
    request: pulumi.Input<string>,
    logins?: Logins,
): k8s.batch.v1.JobArgs {
    const { restore: job } = namesOf(options.name);
    const stored = storeSource(options.recoverSnapshot);
    const hasBackup = options.layout.backup !== undefined;
    const pod = restorePod(options, token, {
        job,
        request,
        source: stored ?? `file:${options.recoverSnapshot}`,
        usesStore: stored !== undefined || (hasBackup && isSet(options, "confirmRollback")),
        logins,
        approval: variables({ CONFIRMATION: input(options, "confirmRollback"), SAFETY_STORE: hasBackup && "yes" }),
    });
    return awaitedJob(options, "restore", job, pod, { deadlineSeconds: RESTORE_DEADLINE_SECONDS });
}
