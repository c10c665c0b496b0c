/** How long the members' and the clients' certificates from cert-manager are valid. */
import { millisecondsIn } from "../values/durations";
import { includesGenerated } from "./tls-sources";
import type { Options } from ".";

export const CERT_MANAGER_LIFETIME_MS = millisecondsIn("365d");

/**
 * In a migration, generated certificates share `tlsLifetime`, and they usually last years. The setting can then only shorten
 * cert-manager's default, which an issuer may require.
 */
export function certManagerLifetimeMs(source: Options<"tlsLifetime">): number {
    if (source.tlsLifetime === undefined) {
        return CERT_MANAGER_LIFETIME_MS;
    }
    const chosen = millisecondsIn(source.tlsLifetime);
    return includesGenerated(source) ? Math.min(chosen, CERT_MANAGER_LIFETIME_MS) : chosen;
}

/** How late cert-manager's renewal may be before the alert and `doctor` report it: an hour, or a quarter of the time that is left. */
export const renewalGraceMs = (lifetimeMs: number): number => Math.min(millisecondsIn("1h"), lifetimeMs / 3 / 4);
