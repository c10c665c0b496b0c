/** Registers the CronJob that replaces a lost member. scripts/replace/ decides when. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { withDefaultResources } from "../../settings/formats/resources";
import { resolved, type Options } from "../../settings/options";
import { millisecondsIn } from "../../settings/values/durations";
import { JOB_KEYS, jobPod, scriptContainer } from "../pods/job-pod";
import { maintenanceCronJob } from "../pods/jobs";
import { jobEnvironment, scriptEnvironment, WITH_KUBECTL } from "../pods/pod";
import { rootLoginMounts } from "../pods/volumes";
import { allOf, type After, type Context } from "../shared/context";
import { registerAccess } from "../shared/rbac";
import { replacementAccess } from "./rbac";

/** The CronJob changes only after the rollout, so that it never gets an etcd image that does not work. */
export function registerReplacement(context: Context, token: pulumi.Output<string>, after: After<"rolledOut">): void {
    const { name, options, parent } = context;
    if (options.replaceLostMemberAfter === "off") {
        return;
    }
    const access = registerAccess(namesOf(name).replacement, replacementAccess(options), parent);
    new k8s.batch.v1.CronJob(namesOf(name).replacement, replacementCronJob(options, token), {
        parent,
        dependsOn: [...allOf(after), ...access],
    });
}

function replacementCronJob(options: Options, token: pulumi.Input<string>): k8s.batch.v1.CronJobArgs {
    const { replacement: name } = namesOf(options.name);
    const seconds = Math.ceil(millisecondsIn(options.replaceLostMemberAfter) / 1000);
    const template = resolved(options, JOB_KEYS, (plain) => {
        const container = scriptContainer(plain, "replace/replace.sh", {
            name: "replace-member",
            image: plain.images.etcd,
            env: [
                ...scriptEnvironment(plain, token),
                ...jobEnvironment(),
                { name: "DELAY_SECONDS", value: `${seconds}` },
            ],
            resources: withDefaultResources(WITH_KUBECTL, plain.helperResources),
            volumeMounts: rootLoginMounts(plain),
        });
        return jobPod(plain, "replacement", { serviceAccountName: name, containers: [container] });
    });
    // The delay begins with the first run after the loss. A run must last longer than the minute in which a dead holder's lock expires.
    const minutes = Math.min(5, Math.max(2, Math.floor(seconds / 300)));
    const schedule = { schedule: `*/${minutes} * * * *` };
    return maintenanceCronJob(options, "replacement", schedule, { activeDeadlineSeconds: 900, template });
}
