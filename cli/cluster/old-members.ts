/** The members of a cluster that this one has joined. Their pods are elsewhere, so they are queried from a new member's pod. */
import type { Cluster } from "./cluster";
import type { ListedMember } from "./membership";
import { parseReport, type Metrics } from "./pod-report";

export interface OldMember extends ListedMember {
    url: string;
    /** Absent if the member does not answer. */
    metrics?: Metrics;
    hasQuorum: boolean;
}

/** The file name of the snapshot of `migrate from`. The pods wait for it; see scripts/member/recovery/preflight.sh. */
export const COPY_NAME = "migrate-from.db";

type Addresses = Pick<ListedMember, "peerUrls" | "clientUrls">;

/** Asks the first of its arguments that answers. */
const ASK = `get() { timeout 8 wget -Y off -q -O - "$1" 2>/dev/null; }
for url; do
    get "$url/metrics" | grep -E '^etcd_(server|mvcc_db)_' || continue
    get "$url/health?exclude=NOSPACE" >/dev/null && echo quorum
    break
done
exit 0`;

/** Adds a host name's absolute form, for the reason given at etcd_http_get in scripts/lib/etcd.sh. */
const withAbsoluteName = (url: string): string[] => [...new Set([url, url.replace(/(?<=[a-z])(?=:\d+$)/, ".")])];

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
        const { stdout } = await cluster.shell(pod, ASK, withAbsoluteName(url), { seconds: 30 });
        const { metrics, hasQuorum } = parseReport(stdout);
        // Another etcd may have taken the address.
        return metrics?.id === member.id
            ? { ...member, url, metrics, hasQuorum }
            : { ...member, url, hasQuorum: false };
    };
    return Promise.all(listed.filter((member) => !isOwnMember(cluster, member)).map(ask));
}
