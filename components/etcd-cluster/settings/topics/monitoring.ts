import { derive, type Plain } from "../../util/unresolved";
import { ALERT_LABELS, DISABLED_ALERTS, SCRAPE_INTERVAL } from "../formats/alerts";
import type { EtcdMonitoring } from "../types/monitoring";
import { isText } from "../values/checks";
import { duration } from "../values/durations";
import { fieldProblems, type Fields } from "../values/fields";
import { fieldsOf } from "../values/respell";
import { address } from "../values/scalar-spelling";
import { BOOLEAN, LABELS, NO_RESTART, objectSetting, type Settings } from "../values/setting";

const FIELDS: Fields<EtcdMonitoring> = {
    enabled: { ...BOOLEAN, required: true },
    labels: LABELS,
    interval: SCRAPE_INTERVAL,
    alertLabels: ALERT_LABELS,
    disabledAlerts: DISABLED_ALERTS,
    documents: {
        check: isText(/^https?:\/\/[-\w.~:/?#[\]@!$&'()*+,;=%]+$/, 500),
        spelling: address,
        allowed: "the URL of the directory that contains docs/, such as https://git.example.org/etcd/blob/main",
    },
};

const withDefaults = ({
    labels = {},
    interval,
    alertLabels = {},
    disabledAlerts = [],
    documents = "",
}: Plain<EtcdMonitoring>) => ({
    labels,
    // The operator accepts neither fractions nor words.
    interval: duration(interval) as string | undefined,
    alertLabels,
    disabledAlerts,
    // The links in alerts are appended to it, so it is empty or ends with a slash.
    documents: documents.replace(/([^/])$/, "$1/"),
});

export const MONITORING = {
    monitoring: {
        ...objectSetting(
            "monitoring",
            "an object with enabled, and optionally labels, interval, alertLabels, disabledAlerts and documents",
            fieldsOf(FIELDS),
            (value) => fieldProblems("monitoring", value, FIELDS),
        ),
        type: "EtcdMonitoring",
        option: ({ monitoring }) => derive(monitoring, (given) => (given?.enabled ? withDefaults(given) : undefined)),
        layout: {
            plain: {
                monitoring:
                    "decides whether the monitoring objects are created; its fields other than enabled may be Outputs",
                "monitoring.enabled": "decides whether the monitoring objects are created",
            },
            facts: ({ monitoring }) =>
                monitoring?.enabled === true && { hasInterval: monitoring.interval !== undefined },
        },
        description:
            "[Alerts and a dashboard](docs/monitoring.md) for the Prometheus operator and Grafana. Requires `monitoringNamespace`",
        details:
            "If the operator's CRDs are missing, `pulumi up` fails with an error that says so, but etcd still runs",
        examples: [
            { enabled: true },
            { enabled: true, labels: { release: "prometheus" } },
            { enabled: true, interval: "1m", alertLabels: { team: "platform" }, disabledAlerts: ["EtcdSlowPeers"] },
        ],
        needs: { monitoringNamespace: "monitoring" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
