/** The names of the alerts, and the settings that refer to them. */
import { isListOf, isOneOf, isText, isTextMap, NO_VALUE } from "../values/checks";
import { period } from "../values/durations";
import { mapOf, respelled } from "../values/respell";
import { closest, didYouMean } from "../values/suggestions";

export const ALERT_NAMES = [
    "EtcdArchiveBehind",
    "EtcdArchiveGap",
    "EtcdArchiveUnverified",
    "EtcdBackupFailed",
    "EtcdBackupNotWatched",
    "EtcdBackupStale",
    "EtcdCertificateEnds",
    "EtcdCorrupt",
    "EtcdDefragmentationOverdue",
    "EtcdDefragmentationStuck",
    "EtcdLeaderChanges",
    "EtcdLearnerWaits",
    "EtcdMemberDown",
    "EtcdMemberReplaced",
    "EtcdMemoryHigh",
    "EtcdNoLeader",
    "EtcdNoSpace",
    "EtcdNotWatched",
    "EtcdQuotaLow",
    "EtcdRolloutHeld",
    "EtcdSlowCommit",
    "EtcdSlowFsync",
    "EtcdSlowPeers",
    "EtcdVolumeFillingUp",
] as const;

export type AlertName = (typeof ALERT_NAMES)[number];

/** A range of five minutes needs four samples to survive failed scrapes, and one failed scrape must not outlast a `for` of two. */
export const MAX_SCRAPE_INTERVAL = "1m";

const INTERVALS = period("5s", MAX_SCRAPE_INTERVAL, "30s");

export const SCRAPE_INTERVAL = {
    ...INTERVALS,
    allowed: `${INTERVALS.allowed}. With fewer samples, alerts would miss faults or fire on one failed scrape`,
};

const isAlertName = isOneOf(ALERT_NAMES);
const LIST_OF_ALERTS = "docs/monitoring.md, 'Alerts'";

/** Names the unknown alerts of a list, each with the name that the user probably meant. */
function unknownAlertsFix(value: unknown): string | undefined {
    const sentences = (typeof value === "string" ? value.split(",").map((name) => name.trim()) : [value].flat())
        .map((name) => respelled(name, { check: isAlertName }))
        .filter((name): name is string => isText(/^[\w -]{1,100}$/)(name) && !isAlertName(name))
        .map((name) => {
            const meant = closest(name, ALERT_NAMES) ?? closest(`Etcd${name}`, ALERT_NAMES);
            return `There is no alert ${name}${didYouMean(meant)}`;
        });
    return sentences.length > 0 ? `${sentences.join(" ")} See ${LIST_OF_ALERTS}.` : undefined;
}

export const DISABLED_ALERTS = {
    check: isListOf(isAlertName, 100),
    fix: unknownAlertsFix,
    allowed: `a list of alert names from ${LIST_OF_ALERTS}`,
};

/** These labels tell alerts apart. Prometheus fails a rule whose alerts have identical labels. */
const IDENTIFYING_LABELS = [
    "alertname",
    "severity",
    "namespace",
    "job",
    "pod",
    "instance",
    "To",
    "persistentvolumeclaim",
    "certificate",
];

const isOneLine = isText(/^(?!\s)[^\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+(?<!\s)$/u, 253);

function alertLabelFix(name: string, text: string): string | undefined {
    if (!/^(?!__)[A-Za-z_]\w*$/.test(name)) {
        return "The name is invalid. A Prometheus label has only A-Z a-z 0-9 and _, and starts with neither a digit nor __.";
    }
    if (IDENTIFYING_LABELS.includes(name)) {
        return "The alerts set this label themselves. Choose another name, such as team.";
    }
    if (text === "") {
        return NO_VALUE;
    }
    if (text.includes("{{")) {
        return "Remove {{, which Prometheus would run as a template.";
    }
    return isOneLine(text) ? undefined : "A value is one line of up to 253 visible characters.";
}

export const ALERT_LABELS = {
    check: isTextMap(alertLabelFix),
    spelling: mapOf(() => ({ check: isOneLine })),
    allowed:
        "a map of Prometheus label names to strings, as in pulumi config set --path monitoring.alertLabels.team platform",
};
