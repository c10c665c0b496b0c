/** Alerts and dashboard. */
import { monitoringOption, monitoringProblems, monitoringSpelling } from "./fields";
import { checkedByField, NO_RESTART, type Settings } from "../config/setting";

export const MONITORING = {
    monitoring: {
        kind: "object",
        ...checkedByField(monitoringProblems),
        spelling: monitoringSpelling,
        allowed: "an object with enabled, and optionally labels and documents",
        defaultText: "none",
        option: monitoringOption,
        layout: {
            plain: {
                monitoring: "decides whether the monitoring objects are created; labels and documents may be Outputs",
                "monitoring.enabled": "decides whether the monitoring objects are created",
            },
            option: ({ monitoring }) => monitoringOption({ monitoring: { enabled: monitoring!.enabled } }),
        },
        description:
            "[Alerts and a dashboard](docs/monitoring.md) for the Prometheus operator and Grafana. Requires `monitoringNamespace`",
        example: { "monitoring.enabled": "true", monitoringNamespace: "monitoring" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
