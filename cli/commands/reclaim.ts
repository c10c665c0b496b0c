/** `reclaim`: frees space in a full database, and lets writes resume. */
import type { Cluster } from "../cluster/cluster";
import { isRollbackAlarm } from "../cluster/membership";
import { hasAlarm, memberAt, quotaOf, readView, reasonOf, type View } from "../cluster/view";
import { confirm, type SafetyOptions } from "../support/confirm";
import { EXIT, Refusal } from "../support/errors";
import { print, say, sizeOf } from "../support/output";
import { RESERVE_BYTES } from "./snapshot";

/** Above this share of the quota, the alarm would return at once. The defragmentation Job uses the same limit. */
const FULL = 0.9;
const SLOW = ["--command-timeout=10m"];
const LIMIT = { seconds: 660 };

export async function reclaim(cluster: Cluster, options: SafetyOptions): Promise<number> {
    const first = checked(await readView(cluster));
    const revision = Math.min(...first.members.map(({ report }) => report!.metrics!.revision));
    const plan = [
        `This discards the history before revision ${revision}. Current keys and values stay.`,
        "Watchers and readers of older revisions must read again. Each member then pauses while it is defragmented.",
    ];
    if (!(await confirm(cluster.name, options, plan))) {
        return EXIT.ok;
    }
    const { members } = checked(await readView(cluster));
    const leads = (index: number) => Number(members[index]!.report!.metrics!.role === "leader");
    const inOrder = [...members.keys()].sort((a, b) => leads(a) - leads(b)).map((index) => members[index]!);
    for (const { ordinal, name } of inOrder) {
        say(`- compacting and defragmenting ${name}`);
        // Each member compacts in the background. This call returns once this one has finished, even if it is a repeat.
        await cluster
            .etcdctl(name, ["compact", "--physical", ...SLOW, String(revision)], LIMIT)
            .catch((error: Error) => {
                if (!/has been compacted/.test(error.message)) {
                    throw error;
                }
            });
        const { report } = memberAt(checked(await readView(cluster), Error), ordinal);
        if (report!.freeBytes < report!.metrics!.dbInUse + RESERVE_BYTES) {
            throw new Error(
                `the volume of ${name} cannot hold a second copy of the data, which defragmentation needs. See docs/operations.md, 'Resize volumes'.`,
            );
        }
        await cluster.etcdctl(name, ["defrag", ...SLOW], LIMIT);
    }
    return disarm(checked(await readView(cluster), Error), options);
}

/** etcdctl can only disarm all alarms, so the view must be fresh and have no other kind. */
async function disarm(view: View, options: SafetyOptions): Promise<number> {
    const size = Math.max(...view.members.map(({ report }) => report!.metrics!.dbSize));
    const quota = quotaOf(view) ?? Infinity;
    const summary = `the largest database has ${sizeOf(size)}, and the quota is ${sizeOf(quota)}`;
    if (size > FULL * quota) {
        const remedy = `Delete keys with ${view.cluster.command("etcdctl -- del --prefix PREFIX")}, or raise the quota, and run this again. See docs/troubleshooting.md, 'The database is full'.`;
        print(
            options,
            { dbBytes: size, quota, isFull: true },
            `the current keys alone need too much: ${summary}.\n${remedy}`,
        );
        return EXIT.unhealthy;
    }
    if (hasAlarm(view, "NOSPACE")) {
        await view.cluster.etcdctl(view.members[0]!.name, ["alarm", "disarm"]);
    }
    print(options, { dbBytes: size, quota, isFull: false }, `writes are accepted: ${summary}`);
    return EXIT.ok;
}

/** Throws a `Stop` unless all members serve, and every alarm is about a full database. */
function checked(view: View, Stop: new (message: string) => Error = Refusal): View {
    const next = `Next: ${view.cluster.command("doctor")}`;
    const down = view.members.find(({ report }) => !report?.hasQuorum || !report.metrics);
    if (hasAlarm(view, "CORRUPT")) {
        throw new Stop(`alarm CORRUPT is raised, and a compaction would discard the evidence. ${next}`);
    }
    if (view.membership?.alarms.some(isRollbackAlarm)) {
        throw new Stop(`a rollback has stopped client writes, and they must stay stopped until it ends. ${next}`);
    }
    if (down || !view.membership) {
        throw new Stop(
            `every member must serve, but ${down ? `${down.name} does not (${reasonOf(down)})` : view.problem}. ${next}`,
        );
    }
    return view;
}
