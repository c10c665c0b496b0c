/** The settings that only some TLS modes accept. Left in the config, they would make the preview refuse a migration's last step. */
import {
    CERT_MANAGER_LIFETIME_MS,
    millisecondsIn,
    requiresTls,
    type EtcdTls,
} from "../../../components/etcd-cluster/for-cli";
import type { Settings, Step } from "../../procedures/procedure";
import { Refusal } from "../../terminal/errors";

/**
 * The mode that `tlsLifetime` was chosen for, which is the older one in a migration. Another mode must not inherit the value: an
 * issuer may refuse years, and nothing would renew a generated certificate within days.
 */
function ownerOfLifetime({ tls, tlsMigration, tlsLifetime }: Settings): EtcdTls {
    const issuing = [tlsMigration?.from, tls].filter((mode) => mode === "generated" || mode === "cert-manager");
    // Beside generated certificates, cert-manager ignores a lifetime above its default.
    const isLong = tlsLifetime !== undefined && millisecondsIn(tlsLifetime) > CERT_MANAGER_LIFETIME_MS;
    return isLong && issuing.includes("generated") ? "generated" : (issuing[0] ?? tls);
}

/** Removes the settings that do not belong to the step's modes, and names them in its effect. The step starts from `before`. */
export function withoutConflicts(step: Step, before: Settings): Step {
    const settings = { ...step.settings };
    const modes = [settings.tls, settings.tlsMigration?.from];
    const accepted = [
        ["tlsLifetime", modes.includes(ownerOfLifetime(before))],
        ["tlsKeyAlgorithm", modes.includes("cert-manager")],
        ["tlsExtraNames", modes.includes("generated") || modes.includes("cert-manager")],
        ["tlsClientAuth", settings.tls !== "off"],
    ] as const;
    const removed: string[] = [];
    for (const [key, isAccepted] of accepted) {
        if (settings[key] && !isAccepted) {
            settings[key] = undefined;
            removed.push(key);
        }
    }
    if (settings.tls === "off" && settings.etcdFlags) {
        removed.push(
            ...Object.keys(settings.etcdFlags)
                .filter(requiresTls)
                .map((name) => `etcdFlags.${name}`),
        );
        const kept = Object.entries(settings.etcdFlags).filter(([name]) => !requiresTls(name));
        settings.etcdFlags = kept.length > 0 ? Object.fromEntries(kept) : undefined;
    }
    const effect = `${step.effect} Settings that no longer apply are removed: ${removed.join(", ")}.`;
    return removed.length > 0 ? { ...step, settings, effect } : step;
}

/** Only the user can move an application to a password, so the command does not change the login itself. */
export function refuseCertificateLogins({ certificateLogins = [] }: Settings): void {
    if (certificateLogins.length > 0) {
        const keys = certificateLogins.map((name) => `clients.${name}.login`).join(" and ");
        throw new Refusal(
            `certificate logins do not work without TLS. Set ${keys} to password, run pulumi up, and make the applications use their passwords. Then run this command again.`,
        );
    }
}
