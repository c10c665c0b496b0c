/** The member that a recovery continues from may have lagged while a client was removed or changed. */
import type { Member, View } from "../cluster/view";
import { staleLogins } from "../diagnosis/diagnose";
import type { Found } from "../diagnosis/finding";

/** Returns the finding unless the recovered data has the last change to the users that a rollout has made. */
export async function checkRecoveredLogins(view: View, { name }: Member): Promise<Found> {
    const { cluster, state } = view;
    const finding = staleLogins(view);
    if (!finding || !state?.["logins-revision"]) {
        return finding;
    }
    const answer = await cluster.etcdctl(name, ["auth", "status", "-w", "json"]).catch(() => "{}");
    const { authRevision = 0 } = JSON.parse(answer) as { authRevision?: number };
    if (authRevision < Number(state["logins-revision"])) {
        return finding;
    }
    await cluster.patchState({ "logins-recovered": state.recovered }, "record that the users are up to date");
    return undefined;
}
