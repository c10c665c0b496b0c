/** The restore Job, which exists while `recoverSnapshot` is set. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { storeSource } from "../../settings/formats/recovery-points";
import { input, resolved, type Options } from "../../settings/options";
import type { Logins } from "../clients/logins";
import { awaitedJob } from "../pods/jobs";
import { variables } from "../pods/variables";
import { RESTORE_DEADLINE_SECONDS, restorePod } from "./restore-pod";

/** The confirmation for a member that has lost its quorum needs no safety backup, and the store may be lost too. */
const isForServingCluster = (confirmation?: string): boolean =>
    confirmation !== undefined && !confirmation.includes("@member-");

export function restoreJob(
    options: Options,
    token: pulumi.Input<string>,
    request: pulumi.Input<string>,
    logins?: Logins,
): k8s.batch.v1.JobArgs {
    const { restore: job } = namesOf(options.name);
    const stored = storeSource(options.recoverSnapshot);
    const hasBackup = options.layout.backup !== undefined;
    const podFor = (usesStore: boolean) =>
        restorePod(options, token, {
            job,
            request,
            source: stored ?? `file:${options.recoverSnapshot}`,
            usesStore,
            logins,
            approval: variables({ CONFIRMATION: input(options, "confirmRollback"), SAFETY_STORE: hasBackup && "yes" }),
        });
    const pod =
        stored === undefined && hasBackup
            ? resolved(options, ["confirmRollback"], ({ confirmRollback }) =>
                  podFor(isForServingCluster(confirmRollback)),
              )
            : podFor(stored !== undefined);
    // An Output of an Output is flattened, which the type of `resolved` does not show.
    return awaitedJob(options, "restore", job, pod as ReturnType<typeof podFor>, {
        deadlineSeconds: RESTORE_DEADLINE_SECONDS,
    });
}
