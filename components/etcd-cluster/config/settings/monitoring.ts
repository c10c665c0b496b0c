/** What Prometheus and Grafana are given. */
import { monitoringOption, monitoringProblems } from "./monitoring-options";
import { byParts, type Settings } from "./setting";

export const MONITORING = {
    monitoring: {
        kind: "object",
        ...byParts(monitoringProblems),
        allowed: "enabled, labels, documents",
        defaultText: "none",
        option: monitoringOption,
        description:
            "[Alerts and a dashboard](docs/monitoring.md) for the Prometheus operator and Grafana (`pulumi config set --path monitoring.enabled true`); needs `monitoringNamespace`",
        change: "is made in place; no member is touched",
    },
} satisfies Partial<Settings>;
