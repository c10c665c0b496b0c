/** States that a person must end, by design: told from what was done to the disks and from what the pods say. */
import type { Entry, History } from "./history";
import { LATE } from "./violation";

const DISKS_GONE = "the disks of a quorum are gone or were put back";
const HELD_FOR_NONE = "members are held for a life that only an edited marker knew";
const LAST_OF_TWO = "the member that stays was killed in the second in which the only other one left";
const REMOVAL_FORGOTTEN = "a disk was lost, and all others were killed in the second in which a member left";
/** The states whose way out is taken. */
export const WAYS_OUT: readonly string[] = [DISKS_GONE, HELD_FOR_NONE, LAST_OF_TWO, REMOVAL_FORGOTTEN];

export interface Rest {
    history: History;
    statuses: string[];
    /** Which disks have the data of the members of the last list. */
    holds: (ordinal: number, member: string) => boolean;
}

/** The voters of the last list, and those of them whose data is there and was not put back. */
export function wholeVoters(history: History, holds: Rest["holds"]): { voters: Entry[]; whole: Entry[] } {
    const { voters } = history;
    const wasPutBack = ({ id, ordinal }: Entry) =>
        history.rolledBack.some(({ pod, member }) => pod === ordinal && member === id);
    const whole = voters.filter((each) => each.ordinal >= 0 && holds(each.ordinal, each.id) && !wasPutBack(each));
    return { voters, whole };
}

/** Milliseconds after which an etcd that was killed serves again. */
const RESTART = 5000;

/** Whether no majority was up when members were last told to leave, or something was done to a pod since. Who was killed just before is not up. */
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

/** Whether ordinal 0 was killed while two voters became one: etcd may not have on its disk then that the removal is committed. */
function wasKilledAsLastOfTwo({ wanted, lists, killed }: History): boolean {
    const two = lists.filter(({ members }) => members.filter(({ learner }) => !learner).length === 2).at(-1);
    const isToBeOne = (time: number) => wanted.filter(({ at }) => at <= time).at(-1)?.replicas === 1;
    return (
        two !== undefined && killed.some(({ at, pod }) => pod === 0 && isToBeOne(at) && Math.abs(at - two.at) <= LATE)
    );
}

/** The same among more: who is killed then may go on counting the leaver, and has no majority of that list when a disk is lost too. */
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

/** Why nobody could expect the cluster to be well by itself; nothing when it should. */
export function byDesign({ history, statuses, holds }: Rest): string | undefined {
    const said = statuses.join("\n");
    if (/REFUSED: the volume/.test(said)) {
        return "a volume holds data of another cluster";
    }
    if (/was replaced after the bootstrap began/.test(said) && history.acks.length === 0) {
        return "formation got stuck";
    }
    if (history.rolledBack.some(({ unseen }) => unseen)) {
        return "a disk was put back, and nobody can see it";
    }
    const { voters, whole } = wholeVoters(history, holds);
    if (voters.length > 0 && whole.length <= voters.length / 2) {
        return DISKS_GONE;
    }
    // Who was scaled away may have left after the last list that was seen.
    if (statuses.length > 0 && statuses.every((line) => /HELD: the volume of \S+ was rolled back/.test(line))) {
        return DISKS_GONE;
    }
    if (/^0: .* has no leader; .*'No leader'/m.test(said) && wasKilledAsLastOfTwo(history)) {
        return LAST_OF_TWO;
    }
    if (/ has no leader; .*'No leader'/.test(said) && wereKilledAtRemoval(history, whole)) {
        return REMOVAL_FORGOTTEN;
    }
    const [, life] = /recovered from another member's disk \(([^,]*),/.exec(said) ?? [];
    if (life && history.markerChanged && !history.disks.some((disk) => disk.life === life)) {
        return HELD_FOR_NONE;
    }
    return undefined;
}
