/** The members of a cluster that this one has joined. Their pods are elsewhere, so they are queried from a new member's pod. */
import { parseEtcdReport, type EtcdReport } from "../../components/etcd-cluster/for-cli";
import type { Cluster } from "./cluster";
import type { ListedMember } from "./membership";

export type OldMember = ListedMember & EtcdReport & { url: string };

type Addresses = Pick<ListedMember, "peerUrls" | "clientUrls">;

const host = (url = ""): string => /^\w+:\/\/(.*):\d+$/.exec(url)?.[1] ?? "";

/** The client URL that leads to this member alone. The Bitnami chart also advertises its Service. */
export const directUrl = ({ peerUrls = [], clientUrls = [] }: Addresses): string =>
    clientUrls.find((url) => host(url) === host(peerUrls[0])) ?? clientUrls[0] ?? "";

/** Identifies a new member by its peer URL. An old member may have the same name, and an unstarted member has none. */
export const isOwnMember = ({ name, namespace }: Cluster, { peerUrls = [] }: Addresses): boolean =>
    new RegExp(`^${name}-\\d(\\.${name})?\\.${namespace}\\.svc(\\.|$)`).test(host(peerUrls[0]));

export function askOldMembers(cluster: Cluster, pod: string, listed: ListedMember[]): Promise<OldMember[]> {
    const ask = async (member: ListedMember): Promise<OldMember> => {
        const url = directUrl(member);
        const { stdout } = await cluster.call(pod, ["old-member", url], { seconds: 30 });
        const { metrics, hasQuorum } = parseEtcdReport(stdout);
        // Another etcd may have taken the address.
        return metrics?.id === member.id
            ? { ...member, url, metrics, hasQuorum }
            : { ...member, url, hasQuorum: false };
    };
    return Promise.all(listed.filter((member) => !isOwnMember(cluster, member)).map(ask));
}
