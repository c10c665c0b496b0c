/** The advice when etcd rejects the root password in the Secret. */
import { joinedUrls, type View } from "../cluster/view";
import { SAFE, type Advice } from "./finding";
import { keptPassword } from "./kept-volumes";

const MANUAL = "docs/troubleshooting.md, 'Wrong root password'";
const WITH_KNOWN_PASSWORD = "pulumi config set --secret previousRootPassword && pulumi up";

export function wrongPassword(view: View): Advice {
    const reset = resetCommand(view);
    const advice = [
        "Enter the password that etcd knows. With rootPasswordSecret, put it into that Secret's key previous instead.",
        keptPassword(view),
        reset && `If no password works, this ${reset.effect}: ${reset.command}`,
    ];
    return { data: SAFE, advice: advice.filter(Boolean).join("\n"), next: WITH_KNOWN_PASSWORD, manual: MANUAL };
}

/** The command that resets root's password. A join has none, because the old cluster's pods and clients need that password. */
function resetCommand(view: View): { effect: string; command: string } | undefined {
    const voters = view.members.filter(({ report }) => report?.hasQuorum);
    const member = voters.find(({ isReady }) => !isReady) ?? voters[0];
    if (!member || joinedUrls(view).length > 0) {
        return undefined;
    }
    return {
        effect: `restarts etcd in ${member.name}, and gives root the password in the Secret`,
        command: view.cluster.callCommand(member.name, ["credentials", "reset-password"]),
    };
}
