/** The certificates' expiry dates. The pods report the mounted certificates, and the Pulumi program publishes the issued ones. */
import {
    attempt,
    CURRENT_CA,
    EXPIRIES,
    INHERITED_LIFETIME,
    PREVIOUS_CA,
    renewalGraceMs,
} from "../../components/etcd-cluster/for-cli";
import { printable } from "../terminal/output";
import { findObject, publishedSettings, type View } from "./view";

export interface Expiry {
    /** The certificate's name in messages, such as "the CA". */
    certificate: string;
    ends: Date;
    /** Set only for the certificate that a member has mounted. */
    begins?: Date;
}

const publishedBy = (view: View): Record<string, string> =>
    findObject(view, "ConfigMap", view.cluster.names.certificates)?.data ?? {};

function issued(view: View): Expiry[] {
    const ends = attempt(() => JSON.parse(publishedBy(view)[EXPIRIES] ?? "{}") as Record<string, string>) ?? {};
    return Object.entries(ends).map(([certificate, end]) => ({
        certificate: printable(certificate),
        ends: new Date(end),
    }));
}

const soonestFirst = (all: Partial<Expiry>[]): Expiry[] =>
    all.filter((each): each is Expiry => !Number.isNaN(Number(each.ends))).sort((a, b) => +a.ends - +b.ends);

/** The certificates that the members use. Only these can explain a lost quorum. */
export const mountedExpiries = ({ members }: View): Expiry[] =>
    soonestFirst(
        members.flatMap(({ report }) => [
            {
                certificate: "the members' certificate",
                begins: report?.certificateBegins,
                ends: report?.certificateEnds,
            },
            { certificate: CURRENT_CA, ends: report?.caEnds },
        ]),
    );

/** Once the previous CA has expired, no client can be using it, so it no longer counts. */
export const allExpiries = (view: View, now: Date): Expiry[] =>
    soonestFirst([...mountedExpiries(view), ...issued(view)]).filter(
        ({ certificate, ends }) => certificate !== PREVIOUS_CA || ends > now,
    );

export const findFirstExpiry = (view: View, now: Date): Expiry | undefined => allExpiries(view, now)[0];

/** The threshold of the alert EtcdCertificateEnds. */
const WARNING_MS = 30 * 86_400_000;

/** Whether the certificate expires soon and is due. */
export const needsRenewal = (view: View, expiry: Expiry, now: Date): boolean =>
    +expiry.ends - +now < Math.min(WARNING_MS, timeLeftWhenDue(view, expiry));

/** cert-manager renews with a third of the lifetime left. `pulumi up` renews the certificates that it publishes with half. */
function timeLeftWhenDue(view: View, { certificate, begins, ends }: Expiry): number {
    if (begins) {
        const lifetime = +ends - +begins;
        return lifetime / 3 - renewalGraceMs(lifetime);
    }
    // The generated certificates all last as long as the members'.
    const own = view.members.find(({ report }) => report?.certificateBegins)?.report;
    const isCa = certificate === CURRENT_CA || certificate === PREVIOUS_CA;
    return own && !isCa ? (+own.certificateEnds! - +own.certificateBegins!) / 2 : Infinity;
}

/** Whether the members present a certificate from cert-manager, according to the last rollout. */
export function usesCertManager(view: View): boolean {
    const { tls, tlsMigration } = publishedSettings(view);
    return (tlsMigration?.stage === "prepare" ? tlsMigration.from : tls) === "cert-manager";
}

/** Whether the stack is older than `tlsLifetime`, and has not set it. */
export const inheritsLifetime = (view: View): boolean => publishedBy(view)[INHERITED_LIFETIME] === "true";
