/** Where certificates come from. During `tlsMigration` there are two sources: the members present one and also accept the other. */
import type { EtcdOptions } from "../config/options";
import { FIRST_CA } from "../tls/settings";

export type TlsSource = Pick<EtcdOptions, "tls" | "tlsSecret" | "tlsIssuer" | "tlsCaGenerations">;
export type TlsSettings = TlsSource & Pick<EtcdOptions, "tlsMigration">;

export interface TlsSources {
    /** What the members present. */
    active: TlsSource;
    other?: TlsSource;
}

export function tlsSourcesOf({ tls, tlsSecret, tlsIssuer, tlsCaGenerations, tlsMigration }: TlsSettings): TlsSources {
    const target = { tls, tlsSecret, tlsIssuer, tlsCaGenerations };
    if (tlsMigration === undefined) {
        return { active: target };
    }
    const { stage, from, secret, issuer, generation = FIRST_CA[0]! } = tlsMigration;
    const previous = { tls: from, tlsSecret: secret, tlsIssuer: issuer, tlsCaGenerations: [generation] };
    return stage === "prepare" ? { active: previous, other: target } : { active: target, other: previous };
}

/** The sources that have a certificate, the active one first. */
export function certificateSources(settings: TlsSettings): TlsSource[] {
    const { active, other } = tlsSourcesOf(settings);
    return [active, ...(other ? [other] : [])].filter(({ tls }) => tls !== "off");
}

/** The scheme of the URLs that the members advertise. */
export const schemeOf = ({ tls, tlsMigration }: Pick<TlsSettings, "tls" | "tlsMigration">): "http" | "https" =>
    tls === "off" || (tlsMigration?.from === "off" && tlsMigration.stage === "prepare") ? "http" : "https";
