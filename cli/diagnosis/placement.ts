/** The finding about members that share a node. */
import type { V1Pod } from "@kubernetes/client-node";

import { isHealthy } from "../cluster/evidence";
import { leaderLast, type View } from "../cluster/view";
import type { Found } from "./finding";

/** Reading Nodes needs more than namespace permissions, so only the cluster's pods can show that there are several nodes. */
export function quorumOnOneNode({ members, objects, statefulSet, cluster }: View): Found {
    const pods = [...members.map(({ pod }) => pod), ...(objects as V1Pod[]).filter(({ kind }) => kind === "Pod")];
    const nodes = [...new Set(pods.flatMap((pod) => pod?.spec?.nodeName ?? []))];
    const membersOn = (node: string) => members.filter(({ pod }) => pod?.spec?.nodeName === node);
    const node = nodes.find((each) => membersOn(each).length > members.length / 2);
    if (node === undefined || nodes.length < 2 || members.length < 3 || !members.every(isHealthy)) {
        return undefined;
    }
    const together = membersOn(node);
    const { ordinal } = leaderLast({ members: together })[0]!;
    const first =
        "First make sure that a node without a member is Ready and schedulable. Without one, the next step does not help.";
    return {
        id: "quorum-on-one-node",
        problem: `Node ${node} has ${together.length} of the ${members.length} members, which is a quorum.`,
        data: "The data is safe now. If that node fails, the cluster stops, and a recovery can lose writes.",
        ...(statefulSet?.spec?.template.spec?.affinity?.podAntiAffinity
            ? {
                  advice: `${first} Afterwards, set affinity to hard.\nIf volumes can move between nodes, this is enough: ${cluster.command(`restart ${ordinal}`)}`,
                  next: cluster.command(`member replace ${ordinal}`),
              }
            : { advice: first, next: "pulumi config set affinity soft && pulumi up" }),
        manual: "docs/troubleshooting.md, 'A quorum on one node'",
    };
}
