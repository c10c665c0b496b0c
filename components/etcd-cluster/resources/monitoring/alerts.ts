/**
 * The alerts. They follow etcd's own mixin, without its noisy alerts on failed requests (a closed watch counts as one),
 * database growth and fragmentation. A new alert also needs an entry in settings/formats/alerts.ts, docs/monitoring.md
 * and tests/unit/stored-names.json.
 *
 * No alert uses `etcd_debugging_server_alarms`: it counts every rejected write, disarming an alarm decrements it only
 * once, and a restart resets it. A full database is detected by rejected writes, and corruption by the readiness check.
 */
import type { Options } from "../../settings/options";
import type { Expiries } from "../tls/expiries";
import type { Alert } from "./alert";
import { archiveAlerts } from "./archive-alerts";
import { availabilityAlerts, latencyAlerts, memberReplaced } from "./member-alerts";
import { backupAlerts, certificateAlerts, rolloutAlerts } from "./operation-alerts";
import { capacityAlerts, databaseAlerts, defragmentationOverdue } from "./storage-alerts";

/** `members` holds the label matchers for the members' metrics. */
export function alerts(
    options: Options<"resources" | "tlsLifetime">,
    members: string,
    namespace: string,
    expiries?: Expiries,
): Alert[] {
    return [
        ...availabilityAlerts(options.name, members, namespace),
        memberReplaced(options.name, members, namespace),
        ...latencyAlerts(members),
        ...databaseAlerts(members),
        ...capacityAlerts(options, members, namespace),
        ...(options.defragmentation === "off" ? [] : [defragmentationOverdue(members, options.defragmentation)]),
        ...rolloutAlerts(options, members, namespace),
        ...certificateAlerts(options, namespace, expiries),
        ...(options.layout.backup ? backupAlerts(options.name, namespace) : []),
        ...(options.layout.backup?.isContinuous ? archiveAlerts(options.name, namespace) : []),
    ];
}
