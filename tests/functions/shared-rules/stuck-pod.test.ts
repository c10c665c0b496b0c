// The Jobs and the doctor both diagnose a pod that does not start, from what Kubernetes reports. One table tests both.
import assert from "node:assert/strict";

import type { CoreV1Event, V1ContainerStatus, V1Pod } from "@kubernetes/client-node";

import type { Code } from "../../../cli/cluster/reason";
import type { Member } from "../../../cli/cluster/view";
import { CAUSES, LESSER_CAUSES } from "../../../cli/diagnosis/advice";
import { explainMember } from "../../../cli/diagnosis/members";
import { Shell } from "../../support/shell/functions";
import { member, view } from "../../support/unit/cli-view";

interface Evidence {
    /** Why the etcd container waits. */
    waiting?: string;
    /** How it last ended. */
    ended?: { reason: string; message: string };
    /** The scheduler's message. */
    unschedulable?: string;
    /** Why the StatefulSet controller could not create the pod. */
    refusal?: string;
}

const crashed = (reason: string, message: string): Evidence => ({
    waiting: "CrashLoopBackOff",
    ended: { reason, message },
});

/** The evidence, the kind of cause in a Job, and the doctor's code. */
const CASES: [Evidence, string, Code][] = [
    [{ waiting: "ErrImagePull" }, "image", "image"],
    [{ waiting: "ImagePullBackOff" }, "image", "image"],
    [{ waiting: "InvalidImageName" }, "image", "image"],
    [{ waiting: "ErrImageNeverPull" }, "image", "image"],
    [{ waiting: "RegistryUnavailable" }, "image", "image"],
    [{ waiting: "ImageInspectError" }, "image", "image"],
    [{ waiting: "CreateContainerConfigError" }, "start", "other"],
    [{ unschedulable: "0/3 nodes are available" }, "scheduling", "unschedulable"],
    [{ refusal: "is forbidden: exceeded quota" }, "admission", "pod-refused"],
    [crashed("OOMKilled", ""), "crash", "crash-memory"],
    [crashed("Error", "a sentence\nreason-code: crash-flag\n"), "crash", "crash-flag"],
    [crashed("Error", "CRASHED: the volume is full\nreason-code: crash-disk"), "crash", "crash-disk"],
];

function kindInJob({ waiting, ended, unschedulable, refusal }: Evidence): string | undefined {
    const objects = [
        waiting && `waiting set-0 etcd ${waiting} "text"`,
        ended && `ended set-0 ${ended.reason} ${JSON.stringify(ended.message)}`,
        unschedulable && `PodScheduled set-0 "${unschedulable}"`,
    ];
    const { out } = new Shell(["rollout/rollout"])
        .has("state/pods", refusal ? "" : "0 uid new False no")
        .has("state/events", refusal ? `5 StatefulSet set uid FailedCreate "create Pod set-0: ${refusal}"` : "")
        .has("state/objects", objects.filter(Boolean).join("\n"))
        .run(`REVISION=new; etcd_http_get() { false; }; causes_file_get kind "$(cause_of_pod 0)"`);
    return out[0];
}

function findingOfDoctor({ waiting, ended, unschedulable, refusal }: Evidence): string {
    const container = {
        name: "etcd",
        state: { waiting: waiting && { reason: waiting, message: "text" } },
        lastState: { terminated: ended },
    } as V1ContainerStatus;
    const conditions = [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message: unschedulable }];
    const pod: V1Pod = { status: unschedulable ? { conditions } : { containerStatuses: [container] } };
    const stuck: Member = { ordinal: 0, name: "db-0", isReady: false, pod: refusal ? undefined : pod };
    const event = { involvedObject: { name: "db" }, reason: "FailedCreate", message: `create Pod db-0: ${refusal}` };
    const events = refusal ? [event as CoreV1Event] : [];
    return explainMember(view([stuck, member(1), member(2)]), stuck, events, new Date()).finding.id;
}

describe("a Job and the doctor find the cause of a pod with", () => {
    for (const [evidence, kind, code] of CASES) {
        it(JSON.stringify(evidence), () => {
            const [id] = { ...CAUSES, ...LESSER_CAUSES }[code];
            assert.deepEqual([kindInJob(evidence), findingOfDoctor(evidence)], [kind, id]);
        });
    }
});
