/** etcd's member list and alarms. Reading them needs a quorum and the root password, so a member's pod does it. */
import type { Cluster } from "./cluster";
import { extractError } from "./kubectl";

export interface ListedMember {
    id: string;
    /** Empty until the member has started. */
    name: string;
    isLearner: boolean;
    peerUrls?: string[];
    clientUrls?: string[];
}

export interface Alarm {
    memberId: string;
    type: string;
}

export interface Membership {
    members: ListedMember[];
    alarms: Alarm[];
}

/** A rollback stops client writes with an alarm for this ID, which no member has. */
export const isRollbackAlarm = ({ memberId }: Pick<Alarm, "memberId">): boolean => memberId === "1";

/** Returns the error text if the member does not answer. */
export async function readMembership(cluster: Cluster, pod: string): Promise<Membership | string> {
    const { status, stdout, stderr } = await cluster.call(pod, ["membership"], { seconds: 30 });
    return status === 0 ? parseMembership(stdout) : `${pod}: ${extractError(stderr)}`;
}

export function parseMembership(text: string): Membership {
    const members = [...text.matchAll(/^([0-9a-f]+), (?:un)?started, ([^,]*), (\S*), (\S*), (true|false)$/gm)];
    const alarms = [...text.matchAll(/^memberID:(\d+) +alarm:(\w+)/gm)];
    return {
        members: members.map(([, id, name, peers, clients, learner]) => ({
            id: id!,
            name: name!,
            isLearner: learner === "true",
            peerUrls: peers!.split(","),
            clientUrls: clients!.split(","),
        })),
        alarms: alarms.map(([, id, type]) => ({ memberId: BigInt(id!).toString(16), type: type! })),
    };
}
