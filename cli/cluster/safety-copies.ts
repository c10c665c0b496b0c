/** What the cluster shows of the data that rollbacks have replaced. */
import { unsavedRollbackOf } from "../../components/etcd-cluster/for-cli";
import { newSnapshotName } from "../support/local-file";
import { printable } from "../terminal/output";
import type { Cluster } from "./cluster";
import { isCompleted, requestedNonce, type Request } from "./recovery-request";
import type { Member, View } from "./view";

export const LOST = "lost";

export const hasSafetyCopy = ({ report }: Member): boolean => report?.safetyCopies !== undefined;

/** Where the data that this request has replaced was saved: `backup:NAME`, `file` or LOST. */
export function findSavedSafetyCopy({ state }: View, request: Pick<Request, "request">): string | undefined {
    const [nonce, where = ""] = state?.["safety-saved"]?.split(" ") ?? [];
    return nonce === requestedNonce(request) ? printable(where) : undefined;
}

/** The last rollback, if the cluster state shows that its safety copy is not saved. This needs no member to answer. */
export function findUnsavedRollback(view: View): Pick<Request, "request"> | undefined {
    const request = unsavedRollbackOf(view.state);
    return request === undefined ? undefined : { request };
}

/** Whether the request has replaced data that is still only on the member's volume. */
export const isSafetyCopyUnsaved = (view: View, request: Request): boolean =>
    isCompleted(view, request) && findUnsavedRollback(view)?.request === request.request;

export const saveSafetyCopyCommand = (cluster: Cluster): string =>
    cluster.command(`snapshot save ${newSnapshotName(cluster.name)} --safety-copy`);
