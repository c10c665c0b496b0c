/** The findings about the members of a cluster that this one has joined or copied. */
import { RECOVER_FROM, COPY_NAME } from "../../components/etcd-cluster/for-cli";
import { findObject, joinedUrls, type View } from "../cluster/view";
import { printable } from "../terminal/output";
import { SAFE, type Finding, type Found } from "./finding";

const MANUAL = "docs/migration.md, 'Migrate without downtime'";

export function oldMemberDown({ oldMembers = [], cluster }: View): Found {
    const down = oldMembers.find(({ hasQuorum }) => !hasQuorum);
    return (
        down && {
            id: "old-member-down",
            problem: `The old member ${printable(down.name) || down.id} does not serve at ${printable(down.url)}, but it is still in the member list.`,
            data: SAFE,
            advice: "Start it again, or continue etcd-cluster migrate from if that has stopped it. Remove it only if it is gone for good.",
            next: cluster.command(`etcdctl -- member remove ${down.id}`),
            manual: MANUAL,
        }
    );
}

/** Adds advice about a joined cluster's voters. The new members alone may be no quorum, so their pods do not explain its loss. */
export function withOldVoters(view: View, finding: Finding): Finding {
    const urls = joinedUrls(view);
    if (urls.length === 0 || view.state?.["old-members"] === "0") {
        return finding;
    }
    const first = `The members of the old cluster vote too, and may have all writes. First make sure that they run: ${urls.join(", ")}`;
    return { ...finding, advice: [first, finding.advice].filter(Boolean).join("\n") };
}

/** The lines about an unfinished join, which the doctor prints for a healthy cluster. */
export const describeJoin = ({ oldMembers = [] }: View): string[] =>
    oldMembers.length === 0
        ? []
        : [
              `A join is unfinished. The old members still serve: ${printable(oldMembers.map(({ name }) => name).join(", "))}.`,
              `If etcd-cluster migrate from began it, run that again once the applications have moved. Otherwise see ${MANUAL}.`,
          ];

/** The request of a copy stays until `migrate from` has finished, and a restored snapshot implies a frozen source. */
function isCopyUnfinished(view: View): boolean {
    const { annotations } = findObject(view, "ConfigMap", view.cluster.names.recoveryRequest)?.metadata ?? {};
    const request = annotations?.[RECOVER_FROM] ?? "";
    return request.endsWith(` ${COPY_NAME}`) && request === view.state?.recovered;
}

/** The lines about an unfinished copy. */
export const describeCopy = (view: View): string[] =>
    isCopyUnfinished(view)
        ? [
              "A copy of etcd-cluster migrate from is unfinished. The old cluster's writes are stopped, so its clients are down until they have moved.",
              "Move them, and run that command again in the stack's directory. To return to the old cluster instead, run etcd-cluster migrate back there.",
          ]
        : [];

/** The method of an unfinished migration, for the doctor's JSON. */
export function findUnfinishedMigration(view: View): "copy" | "join" | undefined {
    if (isCopyUnfinished(view)) {
        return "copy";
    }
    return view.oldMembers?.length ? "join" : undefined;
}
