/** Finds the members whose data differs, under alarm CORRUPT. Writes are refused then, so good members are at one revision. */
import { hasAlarm, type View } from "./view";

/** Returns the view with each serving member's hash, if alarm CORRUPT is raised. */
export async function fetchHashes(view: View): Promise<View> {
    if (!hasAlarm(view, "CORRUPT")) {
        return view;
    }
    const fetchHash = (name: string) =>
        view.cluster.etcdctl(name, ["endpoint", "hashkv", "--command-timeout=2m"], { seconds: 150 }).then(
            // The first field is the endpoint.
            (text) => text.slice(text.indexOf(",")),
            () => undefined,
        );
    const members = view.members.map(async (each) => ({
        ...each,
        hash: each.report?.hasQuorum ? await fetchHash(each.name) : undefined,
    }));
    return { ...view, members: await Promise.all(members) };
}

/** The names of the members whose hash differs from that of a majority. Undefined if no majority agrees. */
export function wrongMembers({ members }: View): string[] | undefined {
    const hashed = members.filter(({ hash }) => hash !== undefined);
    const common = hashed.find(({ hash }) => hashed.filter((each) => each.hash === hash).length > members.length / 2);
    return common && hashed.filter(({ hash }) => hash !== common.hash).map(({ name }) => name);
}
