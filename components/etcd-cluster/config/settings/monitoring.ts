/** Alerts and dashboard. */
import { monitoringOption, monitoringProblems } from "./monitoring-options";
import { checkedByField, NO_RESTART, type Settings } from "./setting";

export const MONITORING = {
    monitoring: {
        kind: "object",
        ...checkedByField(monitoringProblems),
        allowed: "an object with enabled, and optionally labels and documents",
        defaultText: "none",
        option: monitoringOption,
        description:
            "[Alerts and a dashboard](docs/monitoring.md) for the Prometheus operator and Grafana. Requires `monitoringNamespace`",
        example: { "monitoring.enabled": "true", monitoringNamespace: "monitoring" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
