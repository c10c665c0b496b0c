/** The settings that only some TLS modes accept. Left in the config, they would make the preview refuse a migration's last step. */
import { requiresTls } from "../../components/etcd-cluster/for-cli";
import { Refusal } from "../support/errors";
import type { Settings, Step } from "./procedure";

/** Removes the settings that the step's modes refuse, and names them in its effect. */
export function withoutConflicts(step: Step): Step {
    const settings = { ...step.settings };
    const modes = [settings.tls, settings.tlsMigration?.from];
    const accepted = [
        ["tlsLifetime", modes.includes("generated")],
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
