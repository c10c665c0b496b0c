/** `reclaim`: frees space in a full database, and lets writes resume. */
import type { Command } from "commander";

import { FULL_SHARE, RESERVE_BYTES } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { servingMembers } from "../../cluster/evidence";
import { recordLiveBytes } from "../../cluster/live-size";
import { disrupt } from "../../cluster/lock";
import { hasAlarm, memberNamed, quotaBytes, readView, type View } from "../../cluster/view";
import { add, confirmed } from "../../command-line";
import { tooManyKeys } from "../../diagnosis/database";
import { afterFirstChange, EXIT, Refusal } from "../../terminal/errors";
import { log, formatSize } from "../../terminal/output";
import { carryOut, refuseIfChanged, type Plan, type Result, type SafetyOptions } from "../../terminal/plan";
import { planReclaim } from "./plan";

const SLOW = ["--command-timeout=10m"];
const LIMIT = { seconds: 660 };

export function addReclaim(program: Command): void {
    confirmed(
        add(
            program,
            "reclaim",
            "Frees space in a full database. It discards the history, defragments each member, and disarms alarm NOSPACE.",
            ["reclaim --dry-run"],
            reclaim,
        ),
    );
}

async function reclaim(cluster: Cluster, options: SafetyOptions): Promise<number> {
    const first = await readView(cluster);
    const plan = planReclaim(first);
    const [compaction, ...pauses] = plan.steps;
    const checked = (view: View): View => {
        refuseIfChanged(withoutOrder(plan), withoutOrder(planReclaim(view)));
        if (view.state?.formed !== first.state?.formed) {
            throw new Refusal("the cluster was restored since the plan was shown. Run the command again.");
        }
        return view;
    };
    return carryOut(cluster, options, plan, async () => {
        checked(await readView(cluster));
        const work = async () => {
            for (const { member } of pauses) {
                log(`- compacting and defragmenting ${member}`);
                await compact(cluster, member!, compaction!.source!);
                await disrupt(cluster, `reclaim ${member}`, (view) => prepareDefrag(checked(view), member!));
            }
            return disarm(checked(await readView(cluster)));
        };
        return work().catch(afterFirstChange());
    });
}

/** The plan without its revision and its order, which may change while the command runs. Its members may not. */
const withoutOrder = (plan: Plan): Plan => ({
    ...plan,
    steps: plan.steps.slice(1).sort((a, b) => a.member!.localeCompare(b.member!)),
});

/** Each member compacts in the background. This returns once the named member has finished, even if the compaction is a repeat. */
async function compact(cluster: Cluster, name: string, revision: string): Promise<void> {
    await cluster.etcdctl(name, ["compact", "--physical", ...SLOW, revision], LIMIT).catch((error: Error) => {
        if (!/has been compacted/.test(error.message)) {
            throw error;
        }
    });
}

async function prepareDefrag(view: View, name: string): Promise<() => Promise<unknown>> {
    const { freeBytes, metrics } = memberNamed(view, name).report!;
    if (freeBytes < metrics!.dbInUse + RESERVE_BYTES) {
        await recordLiveBytes(view, metrics!.dbInUse);
        throw new Error(
            `the volume of ${name} cannot hold a second copy of the data, which defragmentation needs. See docs/operations.md, 'Resize volumes'.`,
        );
    }
    return () => view.cluster.etcdctl(name, ["defrag", ...SLOW], LIMIT);
}

/** Disarms alarm NOSPACE if there is space. etcdctl can only disarm all alarms, so the view must be fresh and have no other kind. */
async function disarm(view: View): Promise<Result> {
    const members = servingMembers(view);
    const size = Math.max(...members.map(({ report }) => report!.metrics!.dbSize));
    const quota = quotaBytes(view) ?? Infinity;
    const summary = `the largest database has ${formatSize(size)}, and the quota is ${formatSize(quota)}`;
    const value = { dbBytes: size, quota, isFull: size > FULL_SHARE * quota };
    if (!value.isFull && hasAlarm(view, "NOSPACE")) {
        await view.cluster.etcdctl(members[0]!.name, ["alarm", "disarm"]);
    }
    // Only the doctor needs this record, so it must neither delay the disarming nor fail the command.
    await recordLiveBytes(view, size).catch(({ message }: Error) => log(message));
    if (value.isFull) {
        const { advice, next } = tooManyKeys(view);
        const remedy = `${advice}\nNext: ${next}`;
        return { value, text: `the current keys alone need too much: ${summary}.\n${remedy}`, code: EXIT.unhealthy };
    }
    return { value, text: `writes are accepted: ${summary}` };
}
