/** Recognizes the states that need manual remediation by design, from the disk history and the pods' statuses. */
import type { Entry, History } from "./history";
import { LATE } from "./violation";

const DISKS_GONE = "the disks of a quorum were lost or rolled back";
const FENCED_BY_EDIT = "members are fenced by a recovery generation that came from an edit of the cluster state";
const LAST_OF_TWO = "the member that stays was killed in the second in which the only other one left";
const REMOVAL_FORGOTTEN = "a disk was lost, and all others were killed in the second in which a member left";
/** The states for which the explorer performs the documented remediation. */
export const REMEDIABLE: readonly string[] = [DISKS_GONE, FENCED_BY_EDIT, LAST_OF_TWO, REMOVAL_FORGOTTEN];

export interface Rest {
    history: History;
    statuses: string[];
    /** Whether the disk of that ordinal holds the member's data. */
    holds: (ordinal: number, member: string) => boolean;
}

/** The voters of the last member list, and the subset whose data is present and was not rolled back. */
export function wholeVoters(history: History, holds: Rest["holds"]): { voters: Entry[]; whole: Entry[] } {
    const { voters } = history;
    const wasRolledBack = ({ id, ordinal }: Entry) =>
        history.rolledBack.some(({ pod, member }) => pod === ordinal && member === id);
    const whole = voters.filter((each) => each.ordinal >= 0 && holds(each.ordinal, each.id) && !wasRolledBack(each));
    return { voters, whole };
}

/** Milliseconds until a killed etcd serves again. */
const RESTART = 5000;

/**
 * Whether the last scale-down began without a running majority, or a fault hit a pod afterwards. A pod that was killed
 * just before does not count as running.
 */
export function wasDisturbed({ wanted, spans, killed, lastList }: History): boolean {
    const fewer = wanted.filter(({ replicas }, index) => replicas < (wanted[index - 1]?.replicas ?? 0)).at(-1);
    const voters = lastList?.members.filter(({ learner }) => !learner) ?? [];
    const wasKilled = (pod: number, since: number) => killed.some((each) => each.pod === pod && each.at >= since);
    return (
        fewer !== undefined &&
        (fewer.up.filter((pod) => !wasKilled(pod, fewer.at - RESTART)).length * 2 <= voters.length ||
            killed.some(({ at }) => at >= fewer.at) ||
            spans.some(({ to }) => (to ?? Infinity) >= fewer.at))
    );
}

/**
 * Whether ordinal 0 was killed while two voters shrank to one. etcd may not yet have persisted that the removal
 * committed.
 */
function wasKilledAsLastOfTwo({ wanted, lists, killed }: History): boolean {
    const two = lists.filter(({ members }) => members.filter(({ learner }) => !learner).length === 2).at(-1);
    const isToBeOne = (time: number) => wanted.filter(({ at }) => at <= time).at(-1)?.replicas === 1;
    return (
        two !== undefined && killed.some(({ at, pod }) => pod === 0 && isToBeOne(at) && Math.abs(at - two.at) <= LATE)
    );
}

/**
 * The same in a larger cluster: killed members may still count the removed one, and lack a majority if a disk is lost
 * too.
 */
function wereKilledAtRemoval({ lastList, wanted, killed }: History, whole: Entry[]): boolean {
    const voters = lastList?.members.filter(({ learner }) => !learner) ?? [];
    const seen = lastList?.at ?? 0;
    const replicas = wanted.filter(({ at }) => at <= seen).at(-1)?.replicas || Infinity;
    const leaver = Math.max(...voters.map(({ ordinal }) => ordinal));
    const others = whole.filter(({ ordinal }) => ordinal !== leaver);
    const wasKilled = ({ ordinal }: Entry) =>
        killed.some(({ at, pod }) => pod === ordinal && at >= seen && at <= seen + RESTART);
    const hasLostDisk = others.length < voters.length - 1;
    return leaver >= replicas && hasLostDisk && others.length <= voters.length / 2 && others.every(wasKilled);
}

/** Why the cluster cannot heal without manual remediation, or undefined if it should heal. */
export function byDesign({ history, statuses, holds }: Rest): string | undefined {
    const said = statuses.join("\n");
    if (/REFUSED: the volume/.test(said)) {
        return "a volume holds data of another cluster";
    }
    if (/was replaced after the bootstrap began/.test(said) && history.acks.length === 0) {
        return "bootstrap got stuck";
    }
    if (history.rolledBack.some(({ unseen }) => unseen)) {
        return "a volume rollback was undetectable";
    }
    const { voters, whole } = wholeVoters(history, holds);
    if (voters.length > 0 && whole.length <= voters.length / 2) {
        return DISKS_GONE;
    }
    // A surplus member may have left after the last observed member list.
    if (statuses.length > 0 && statuses.every((line) => /HELD: the volume of \S+ was rolled back/.test(line))) {
        return DISKS_GONE;
    }
    if (/^0: .* has no leader; .*'No leader'/m.test(said) && wasKilledAsLastOfTwo(history)) {
        return LAST_OF_TWO;
    }
    if (/ has no leader; .*'No leader'/.test(said) && wereKilledAtRemoval(history, whole)) {
        return REMOVAL_FORGOTTEN;
    }
    const [, generation] = /recovered from another member's disk \(([^,]*),/.exec(said) ?? [];
    if (generation && history.clusterStateChanged && !history.disks.some((disk) => disk.generation === generation)) {
        return FENCED_BY_EDIT;
    }
    return undefined;
}
