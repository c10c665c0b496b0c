/** `etcdctl -- ARGS`: runs etcdctl as root in a member's pod. */
import { ETCDCTL, execArguments, type Cluster } from "../cluster/cluster";
import { statusOf } from "../cluster/kubectl";
import { memberAt, readView, type Member, type View } from "../cluster/view";

export async function etcdctl(cluster: Cluster, options: { member?: number }, args: string[]): Promise<number> {
    const view = await readView(cluster, true);
    const { name } = options.member === undefined ? bestMember(view) : memberAt(view, options.member);
    // Password prompts need a terminal, but a terminal would alter piped data.
    const flags = ["--stdin", "--quiet", ...(process.stdin.isTTY && process.stdout.isTTY ? ["--tty"] : [])];
    return statusOf(cluster.kubectl.start(execArguments(name, [ETCDCTL, ...args], flags), "inherit"));
}

/** A member with a quorum, or else any whose etcd runs. */
export function bestMember({ members, cluster }: View): Member {
    const member = members.find(({ report }) => report?.hasQuorum) ?? members.find(({ report }) => report?.metrics);
    if (!member) {
        throw new Error(`etcd runs in no pod. Next: ${cluster.command("doctor")}`);
    }
    return member;
}
