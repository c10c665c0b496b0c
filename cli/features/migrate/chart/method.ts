/** Chooses between a join and a copy, and refuses a source for which neither is safe. */
import { TESTED_VERSIONS, UNJOINABLE_VERSIONS } from "../../../../components/etcd-cluster/for-cli";
import { printable } from "../../../terminal/output";
import { alarmProblems, volumeProblems } from "./chart-changes";
import { podNames, WITH_CONFIG_KEYS, type Source } from "./source";

export type Method = "join" | "copy";

/** The chart restores a single member from a snapshot with etcd's default peer URL. */
const LOCAL_URL = /\/\/(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\]):/;

export const minorVersion = (version: string): string => /\d+\.\d+/.exec(version)?.[0] ?? version;

/** Why the source must be copied, or undefined if it can be joined. */
export function reasonToCopy({ versions, members, down }: Source): string | undefined {
    if (members.some(({ peerUrls, clientUrls }) => [...peerUrls, ...clientUrls].join().includes("https:"))) {
        return "it has TLS";
    }
    const forgetful = versions.find((version) => new RegExp(`^${UNJOINABLE_VERSIONS}$`).test(version));
    if (forgetful) {
        return `etcd ${forgetful} forgets that a learner was promoted (3.5.20 or later can join without an outage)`;
    }
    const local = members.flatMap(({ peerUrls }) => peerUrls).find((url) => LOCAL_URL.test(url));
    if (local) {
        return `no other pod can reach its peer URL ${printable(local)}`;
    }
    return down.length > 0
        ? `etcd adds no member while another is down (to join without an outage, repair ${down.join(" and ")} first)`
        : undefined;
}

/** Ignores the pods that are down. The chart's hook may have removed their members, or added them again without starting them. */
function membersMatchPods({ statefulSet, members, down }: Source): boolean {
    const pods = podNames(statefulSet);
    const podOf = ({ name, peerUrls }: Source["members"][number]) =>
        name || /\/\/([^.]*)\./.exec(peerUrls[0] ?? "")?.[1];
    const listed = members.filter((member) => !down.includes(podOf(member) ?? ""));
    const names = listed.map(({ name, isLearner }) => (isLearner ? "" : name)).sort();
    return names.join() === pods.filter((pod) => !down.includes(pod)).join();
}

export function sourceProblems(source: Source, method: Method): string[] {
    const { statefulSet, members, versions, clusterIds } = source;
    const { currentRevision, updateRevision } = statefulSet.status ?? {};
    const listed = members.map(({ name, isLearner }) => (isLearner ? `learner ${name}` : name || "unstarted")).sort();
    const pods = podNames(statefulSet);
    const minors = [...new Set(versions.map(minorVersion))];
    return [
        source.hasArguments &&
            `Its etcd has flags or a configuration file, which this command cannot translate. ${WITH_CONFIG_KEYS}`,
        !(source.quota > 0) && `Its quota is disabled or unknown. ${WITH_CONFIG_KEYS}`,
        source.variables.ETCD_ENABLE_V2 === "true" && `It serves the v2 API. ${WITH_CONFIG_KEYS}`,
        source.hasAuth && !source.password && `It has auth, but its pods have no root password. ${WITH_CONFIG_KEYS}`,
        (minors.length > 1 || !TESTED_VERSIONS[minors[0]!]) &&
            `It runs etcd ${versions.join(", ")}. All members must run one of ${Object.keys(TESTED_VERSIONS).join(", ")}.`,
        new Set(clusterIds).size > 1 &&
            "Its pods belong to different clusters. Decide which has the right data, and repair the others.",
        !membersMatchPods(source) &&
            `Its members (${printable(listed.join(", "))}) are not its pods (${pods.join(", ")}). Remove or add members until they match.`,
        // A pod that is down blocks an update forever, so waiting would not help.
        source.down.length === 0 &&
            statefulSet.spec?.updateStrategy?.type !== "OnDelete" &&
            currentRevision !== updateRevision &&
            "Its pods are being updated. Wait until that has finished.",
        source.isFrozen &&
            "A copy has stopped its writes. Continue with migrate from, or return with migrate back, in the directory and with the stack that began it.",
        source.hasAlarm && "It has an alarm. Fix the cause, and run etcdctl alarm disarm there.",
        ...volumeProblems(source.cluster, statefulSet),
        ...(method === "copy" ? alarmProblems(source) : []),
    ].filter((problem) => typeof problem === "string");
}
