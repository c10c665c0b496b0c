/** Where certificates come from. During `tlsMigration` there are two sources: the members present one and also accept the other. */
import { FIRST_CA } from "../topics/tls";
import type { Options } from ".";

type TlsSettings = Pick<Options, "tls" | "tlsCaGenerations" | "tlsMigration"> & {
    /** Set in the settings of a migration's previous source: the mode that replaces it. */
    nextTls?: Options["tls"];
};

/** The settings as each source sees them. The members present the certificate of the first. */
export function tlsSourcesOf<T extends TlsSettings>(target: T): [active: T, other?: T] {
    if (target.tlsMigration === undefined) {
        return [target];
    }
    const { stage, from, secret, issuer, generation = FIRST_CA[0]! } = target.tlsMigration;
    const previous = {
        ...target,
        tls: from,
        tlsSecret: secret,
        tlsIssuer: issuer,
        tlsCaGenerations: [generation],
        nextTls: target.tls,
    };
    return stage === "prepare" ? [previous, target] : [target, previous];
}

/** The sources that have a certificate, the active one first. With `mode`, only those of that kind. */
export const certificateSources = <T extends TlsSettings>(settings: T, mode?: Options["tls"]): T[] =>
    (tlsSourcesOf(settings) as T[]).filter(({ tls }) => tls !== "off" && tls === (mode ?? tls));

/** Whether this source, or the other one of its migration, is `generated`. */
export const includesGenerated = ({ tls, tlsMigration, nextTls }: TlsSettings): boolean =>
    [tls, tlsMigration?.from, nextTls].includes("generated");

/** The scheme of the URLs that the members advertise. */
export const schemeOf = ({ tls, tlsMigration }: TlsSettings): "http" | "https" =>
    tls === "off" || (tlsMigration?.from === "off" && tlsMigration.stage === "prepare") ? "http" : "https";
