/** Reads the cluster state's records of the data that a rollback has replaced. `request_unsaved_ordinal` is the scripts' version. */
import type { ClusterState } from "./cluster-state";

/** The request of the last rollback, while only its member's volume has the data that it replaced. */
export function unsavedRollbackOf(state: ClusterState | undefined): string | undefined {
    const prefix = `${state?.rollback?.split(" ")[1]} `;
    const isUnsaved = state?.["safety-copy"]?.startsWith(prefix) && !state["safety-saved"]?.startsWith(prefix);
    return isUnsaved ? state?.rollback : undefined;
}
