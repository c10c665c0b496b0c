import { presenceConflict, type FeatureCheck } from "./findings";

export const MONITORING_CHECKS: FeatureCheck[] = [
    presenceConflict(
        ["monitoringNamespace", "monitoring"],
        (_, { monitoring, monitoringNamespace }) =>
            monitoring?.enabled &&
            monitoringNamespace === undefined &&
            "With monitoring, set it to the namespace of Prometheus, or the NetworkPolicy blocks the metrics port.",
    ),
];
