/** Chooses between a join and a copy, and refuses a source for which neither is safe. */
import type { V1Probe, V1StatefulSet } from "@kubernetes/client-node";

import { TESTED_VERSIONS } from "../../components/etcd-cluster/images/supported-versions";
import { printable } from "../support/output";
import { etcdContainer, podNames, WITH_CONFIG_KEYS, type Source } from "./source";

export type Method = "join" | "copy";

export const minorVersion = (version: string): string => /\d+\.\d+/.exec(version)?.[0] ?? version;

/** Why the source must be copied, or undefined if it can be joined. scripts/member/bootstrap/adoption.sh has the same versions. */
export function reasonToCopy({ versions, members }: Source): string | undefined {
    if (members.some(({ peerUrls, clientUrls }) => [...peerUrls, ...clientUrls].join().includes("https:"))) {
        return "it has TLS";
    }
    const forgetful = versions.find((version) => /^3\.5\.1?\d$/.test(version));
    return (
        forgetful &&
        `etcd ${forgetful} forgets that a learner was promoted (3.5.20 or later can join without an outage)`
    );
}

export const volumeProblems = ({ spec }: V1StatefulSet): string[] =>
    spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === "Delete"
        ? [
              "Scaling it down would delete its volumes. Set the chart's value persistentVolumeClaimRetentionPolicy.whenScaled to Retain.",
          ]
        : [];

/** The chart's health check script and a plain /health both fail under any alarm. */
const survivesAlarm = (probe?: V1Probe): boolean =>
    !probe || probe.tcpSocket !== undefined || /^\/livez|exclude=NOSPACE/.test(probe.httpGet?.path ?? "");

/** What the chart would do to its members under the alarm that stops their writes. */
export function alarmProblems(statefulSet: V1StatefulSet): string[] {
    const { livenessProbe, startupProbe, lifecycle, env = [] } = etcdContainer(statefulSet) ?? {};
    const hook = lifecycle?.preStop ? ", and its preStop hook would remove them" : "";
    const restores = env.some(({ name, value }) => name === "ETCD_DISASTER_RECOVERY" && value === "yes");
    const isEphemeral = statefulSet.spec?.template.spec?.volumes?.some(
        ({ name, emptyDir }) => name === "data" && emptyDir,
    );
    const problem = (effect: string, value: string) => {
        const remedy = isEphemeral
            ? `It has no persistent volumes, so a change to the chart would erase its data. ${WITH_CONFIG_KEYS}`
            : `Set the chart's value ${value}.`;
        return `The copy stops writes with an alarm. ${effect}. ${remedy}`;
    };
    return [
        !survivesAlarm(livenessProbe) &&
            problem(
                `Its liveness probe would then restart the members${hook}`,
                "livenessProbe.enabled to false, and remove any customLivenessProbe",
            ),
        !survivesAlarm(startupProbe) &&
            problem(
                "A member that restarts would then fail its startup probe",
                "startupProbe.enabled to false, and remove any customStartupProbe",
            ),
        restores &&
            podNames(statefulSet).length > 1 &&
            problem(
                "A member that restarts would then replace its data with the last scheduled snapshot",
                "disasterRecovery.enabled to false, which may delete the PVC with those snapshots",
            ),
    ].filter((line) => typeof line === "string");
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
        listed.join() !== pods.join() &&
            `Its members (${printable(listed.join(", "))}) are not its pods (${pods.join(", ")}). Remove or add members until they match.`,
        statefulSet.spec?.updateStrategy?.type !== "OnDelete" &&
            currentRevision !== updateRevision &&
            "Its pods are being updated. Wait until that has finished.",
        source.isFrozen &&
            "A copy has stopped its writes. Continue with migrate from, or return with migrate back, in the directory and with the stack that began it.",
        source.hasAlarm && "It has an alarm. Fix the cause, and run etcdctl alarm disarm there.",
        ...volumeProblems(statefulSet),
        ...(method === "copy" ? alarmProblems(statefulSet) : []),
    ].filter((problem) => typeof problem === "string");
}
