/** Why a cluster is slow. Only a sustained problem is a finding. The rest are notes, which change no exit code. */
import type { Sample } from "../../components/etcd-cluster/for-cli";
import { isHealthy } from "../cluster/evidence";
import { memberVariable, type Member, type View } from "../cluster/view";
import { formatAge } from "../terminal/output";
import { SAFE, type Found } from "./finding";
import { isStarved, judgeLatency, type Latency } from "./latency";

/** The JSON output, so the field names are public. */
export interface Slowness {
    id: "slow-disk" | "slow-network" | "cpu-throttled" | "cpu-starved" | "leader-changes" | "slow-watchers";
    member: string;
    /** Only for a disk or the network. */
    verdict?: Latency["verdict"];
    /** One sentence with the figure and the limit, without its full stop. */
    text: string;
}

export const SLOW_MANUAL = "docs/troubleshooting.md, 'Slow disks and networks'";

/** etcd's recommendations for the 99th percentile. That for a round trip is the heartbeat interval. */
const WAL_SECONDS = 0.01;
const COMMIT_SECONDS = 0.025;
const DEFAULT_HEARTBEAT_MS = 100;

/** A pod whose reconcile loop is held up still has older samples. */
const RECENT_SECONDS = 360;
const THROTTLED_SHARE = 0.25;
/** Ten seconds of work. A container counts only the periods in which it runs. */
const LEAST_PERIODS = 100;
/** A start and a rollout each change the leader once. */
const FREQUENT_LEADER_CHANGES = 3;
/** Any watch that starts at an earlier revision is behind for a moment. */
const SLOW_WATCHER_SAMPLES = 3;

export const REMEDIES: Record<Slowness["id"], string> = {
    "slow-disk": "Check what else uses the disk, or move to a faster StorageClass.",
    "slow-network": "Check the network between the nodes, or raise heartbeat-interval and election-timeout.",
    "cpu-throttled": "Raise or remove resources.limits.cpu.",
    "cpu-starved": "Raise resources.requests.cpu, or reduce the load on the node.",
    "leader-changes":
        "Each election pauses writes. Late heartbeats come from a slow disk or network, or a lack of CPU.",
    "slow-watchers": "Find the client that reads its watch slowly, or watches too many keys.",
};

/** A member that is down has a finding of its own, and its peers repeat its last round trip. */
export function findSlowness(view: View): Slowness[] {
    const members = view.members.filter(isHealthy);
    const heartbeatSeconds = Number(memberVariable(view, "ETCD_HEARTBEAT_INTERVAL") ?? DEFAULT_HEARTBEAT_MS) / 1000;
    const causes = members.flatMap((member) => {
        const all = member.report?.samples ?? [];
        const samples = all.filter(({ time }) => all.at(-1)!.time - time <= RECENT_SECONDS);
        if (samples.length < 2) {
            return [];
        }
        const disk = worst([
            measure(samples, "wal", WAL_SECONDS, "its WAL syncs"),
            measure(samples, "commit", COMMIT_SECONDS, "its database commits"),
        ]);
        const roundTrips = ({ name, report }: Member): Measured | undefined =>
            measure(samples, `peer-${report?.metrics?.id}`, heartbeatSeconds, `its round trips to ${name}`);
        const network = worst(members.map(roundTrips));
        const found = [
            blame("slow-disk", `the disk of ${member.name}`, disk),
            blame("slow-network", `the network of ${member.name}`, network),
            throttling(member, samples) ?? starvation(member, samples, disk ?? network),
            leaderChanges(member, samples),
            slowWatchers(member, samples),
        ];
        return found.flatMap((each) => (each ? { ...each, member: member.name } : []));
    });
    // A slow disk can delay a member's answers to its peers, so the strongest evidence comes first.
    const rank = ({ verdict = "starved" }: Slowness): number => WORST_FIRST.indexOf(verdict);
    return causes.sort((a, b) => rank(a) - rank(b));
}

type Cause = Omit<Slowness, "member"> | undefined;
type Measured = Pick<Latency, "verdict"> & { text: string };

const percent = (share: number): string => `${Math.floor(100 * share)}%`;
const milliseconds = (seconds: number): string => `${Math.round(1000 * seconds)} ms`;
const increase = (samples: Sample[], counter: Exclude<keyof Sample, "histograms">): number =>
    samples.at(-1)![counter] - samples[0]![counter];

function measure(samples: Sample[], histogram: string, limitSeconds: number, operations: string): Measured | undefined {
    const latency = judgeLatency(samples, histogram, limitSeconds);
    if (!latency) {
        return undefined;
    }
    const { verdict, seconds, meanSeconds, slowShare } = latency;
    return {
        verdict,
        text: `over ${formatAge(seconds)}, ${operations} took ${milliseconds(meanSeconds)} on average, and ${percent(slowShare)} exceeded etcd's recommended limit of ${milliseconds(limitSeconds)}`,
    };
}

const WORST_FIRST: Latency["verdict"][] = ["sustained", "new", "occasional", "starved"];

const worst = (all: (Measured | undefined)[]): Measured | undefined =>
    WORST_FIRST.flatMap((verdict) => all.filter((each) => each?.verdict === verdict))[0];

function blame(id: Slowness["id"], subject: string, measured?: Measured): Cause {
    if (!measured || measured.verdict === "starved") {
        return undefined;
    }
    const { verdict, text } = measured;
    const state = { sustained: "is slow", new: "was slow just now", occasional: "was slow at times" }[verdict];
    return { id, verdict, text: `${subject} ${state}: ${text}` };
}

function throttling({ name }: Member, samples: Sample[]): Cause {
    const periods = increase(samples, "periods");
    const share = increase(samples, "throttledPeriods") / periods;
    if (periods < LEAST_PERIODS || share <= THROTTLED_SHARE) {
        return undefined;
    }
    return {
        id: "cpu-throttled",
        text: `${name} was paused by its CPU limit in ${percent(share)} of the scheduler's periods over ${formatAge(increase(samples, "time"))}`,
    };
}

/** A busy node is worth a note only if it delays etcd. */
function starvation({ name }: Member, samples: Sample[], delayed?: Measured): Cause {
    if (delayed?.verdict !== "starved" || !isStarved(samples[0]!, samples.at(-1)!)) {
        return undefined;
    }
    return { id: "cpu-starved", text: `${name} waited for a CPU for longer than it ran: ${delayed.text}` };
}

function leaderChanges({ name }: Member, samples: Sample[]): Cause {
    const count = increase(samples, "leaderChanges");
    if (count < FREQUENT_LEADER_CHANGES) {
        return undefined;
    }
    return {
        id: "leader-changes",
        text: `${name} saw ${count} leader changes in ${formatAge(increase(samples, "time"))}`,
    };
}

function slowWatchers({ name }: Member, samples: Sample[]): Cause {
    const counts = samples.slice(-SLOW_WATCHER_SAMPLES).map((sample) => sample.slowWatchers);
    if (counts.length < SLOW_WATCHER_SAMPLES || counts.includes(0)) {
        return undefined;
    }
    return { id: "slow-watchers", text: `${name} has watchers that stay behind the writes, now ${counts.at(-1)}` };
}

export const isSustained = ({ verdict }: Slowness): boolean => verdict === "sustained";

/** All of them as one sentence. */
export function describeSlowness(all: Slowness[]): string {
    const text = all.map((each) => each.text).join("; ");
    return `${text.replace(/^the /, "The ")}.`;
}

export function slowFindings(view: View): Found[] {
    const all = findSlowness(view);
    const sustained = all.filter(isSustained);
    const disks = sustained.filter(({ id }) => id === "slow-disk");
    const networks = sustained.filter(({ id }) => id === "slow-network");
    const shared = { data: SAFE, manual: SLOW_MANUAL };
    return [
        disks.length > 0 && {
            id: "slow-disk",
            problem: describeSlowness(disks),
            ...shared,
            ...repairDisks(
                view,
                all.filter(({ id }) => id === "slow-disk"),
            ),
        },
        networks.length > 0 && {
            id: "slow-network",
            problem: describeSlowness(networks),
            ...shared,
            advice: `${REMEDIES["slow-network"]} This shows the members' nodes.`,
            next: view.cluster.kubectlCommand(
                `get pods --output wide ${view.members.map(({ name }) => name).join(" ")}`,
            ),
        },
    ];
}

/** A storage migration needs this many members. */
const MIGRATION_MEMBERS = 3;

/** `disks` includes those that are only notes, because the members' evidence does not become sustained at the same moment. */
function repairDisks({ cluster, members }: View, disks: Slowness[]): { advice: string; next: string } {
    if (disks.length < members.length / 2) {
        const { ordinal, pod } = members.find(({ name }) => name === disks.find(isSustained)!.member)!;
        return {
            advice: `Most members' disks are faster. Check what else uses the disk on node ${pod?.spec?.nodeName}. If nothing does, this gives the member a new volume.`,
            next: cluster.command(`member replace ${ordinal}`),
        };
    }
    const first = members.length < MIGRATION_MEMBERS ? ` Set replicas to ${MIGRATION_MEMBERS} first.` : "";
    return {
        advice: `Every write waits for these disks. Check what else uses them. If nothing does, move to a StorageClass with SSDs or more IOPS.${first}`,
        next: cluster.command("migrate storage --class CLASS"),
    };
}
