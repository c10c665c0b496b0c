/** What would keep a stopped member from returning. The component has the check, and this asks its questions with kubectl. */
import { findObstacles, type Obstacle, type Questions } from "../../components/etcd-cluster/for-cli";
import { Refusal } from "../terminal/errors";
import { printable } from "../terminal/output";
import type { Cluster } from "./cluster";
import { mayBeServing, membersToUse } from "./evidence";
import { extractError } from "./kubectl";
import { publishedSettings, type Member, type View } from "./view";

/** Adds `obstacles` to the view, unless the stack has turned `preflightChecks` off. */
export async function fetchObstacles(view: View): Promise<View> {
    const { statefulSet, otherVersion } = view;
    if (!statefulSet || otherVersion || publishedSettings(view).preflightChecks === false) {
        return view;
    }
    const found = await findObstacles(questionsAbout(view), statefulSet, statefulSet);
    return { ...view, obstacles: found.map((each) => ({ ...each, cause: printable(each.cause) })) };
}

function questionsAbout(view: View): Questions {
    const { cluster } = view;
    return {
        dryRun: (pod) => tryCreate(cluster, pod),
        listQuotas: () => cluster.list("resourcequotas"),
        isMissing: async (kind, name) => (await cluster.get(kind.toLowerCase(), name)) === undefined,
        readSecret: (name) => cluster.get("secret", name),
        async listEtcdUsers() {
            const [member] = membersToUse(view);
            return member ? (await cluster.etcdctl(member.name, ["user", "list"])).split("\n") : [];
        },
    };
}

/** The error of a dry run, without kubectl's prefix and the warnings of policies that only audit. */
async function tryCreate({ kubectl }: Cluster, object: object): Promise<string> {
    const args = ["create", "--dry-run=server", "--validate=false", "--filename=-"];
    const { status, stderr } = await kubectl.run(args, { input: JSON.stringify(object) });
    const error = extractError(stderr.replace(/^Warning: .*/gm, ""));
    return status === 0 ? "" : error.replace(/^.*error when creating "STDIN": /, "").replace(/\s+/g, " ");
}

/** The obstacles to an etcd that restarts in its pod, and those to a new pod. */
export const IN_SAME_POD: Obstacle["kind"][] = ["certificate"];
export const IN_NEW_POD: Obstacle["kind"][] = [...IN_SAME_POD, "admission", "missing"];

/** Refuses to stop members that may be serving, if they could not return. The view must have the obstacles. */
export function refuseIfCannotReturn(view: View, members: Member[], kinds = IN_NEW_POD): void {
    const obstacle = view.obstacles?.find(({ kind }) => kinds.includes(kind));
    const member = members.find(mayBeServing);
    if (obstacle && member) {
        const { cause, remedy, manual } = obstacle;
        throw new Refusal(
            view.cluster.adapt(
                `${member.name} could not return once it is stopped: ${cause}. ${remedy}\nSee ${manual}.`,
            ),
        );
    }
}
