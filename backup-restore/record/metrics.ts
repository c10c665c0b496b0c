/** The archiver's state in the text format of Prometheus. A timestamp of 0 means never. */
import type { ArchiveStatus } from "../contract";
import { SECOND, variable } from "../support";

export function formatMetrics(status: ArchiveStatus): string {
    const { lagSeconds, revision, hasBase, verified, gap, startedAt, verifySeconds } = status;
    const gauges: [string, number, string][] = [
        ["lag_seconds", lagSeconds, "Age of the oldest write that may not be in the store."],
        ["revision", revision ?? 0, "Newest revision that the archiver has seen."],
        ["has_base", Number(hasBase), "Whether the current history has a base, without which it cannot be restored."],
        ["verified_revision", verified?.revision ?? 0, "Newest revision that was replayed and matched the members."],
        ["verified_timestamp_seconds", (verified?.time ?? 0) / SECOND, "When that was last checked."],
        ["verify_interval_seconds", verifySeconds, "Time between two verifications."],
        ["last_gap_timestamp_seconds", (gap?.time ?? 0) / SECOND, "When the archive last continued after a gap."],
        ["start_timestamp_seconds", startedAt / SECOND, "When this archiver started."],
    ];
    const labels = `{namespace="${variable("POD_NAMESPACE")}",cluster="${variable("SET_NAME")}"}`;
    return gauges
        .map(([name, value, help]) => [`etcd_archive_${name}`, value, help] as const)
        .map(([name, value, help]) => `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${name}${labels} ${value}\n`)
        .join("");
}
