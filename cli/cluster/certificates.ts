/** The certificates' expiry dates. The pods report the mounted certificates, and the Pulumi program publishes the issued ones. */
import { CURRENT_CA, EXPIRIES, INHERITED_LIFETIME, PREVIOUS_CA } from "../../components/etcd-cluster/for-cli";
import { printable } from "../support/output";
import { findObject, type View } from "./view";

export interface Expiry {
    /** The certificate's name in messages, such as "the CA". */
    certificate: string;
    ends: Date;
}

const publishedBy = (view: View): Record<string, string> =>
    findObject(view, "ConfigMap", view.cluster.names.certificates)?.data ?? {};

function issued(view: View): Expiry[] {
    try {
        const all = Object.entries(JSON.parse(publishedBy(view)[EXPIRIES] ?? "{}") as Record<string, string>);
        return all.map(([certificate, end]) => ({ certificate: printable(certificate), ends: new Date(end) }));
    } catch {
        return [];
    }
}

const soonestFirst = (all: Partial<Expiry>[]): Expiry[] =>
    all.filter((each): each is Expiry => !Number.isNaN(Number(each.ends))).sort((a, b) => +a.ends - +b.ends);

/** The certificates that the members use. Only these can explain a lost quorum. */
export const mountedExpiries = ({ members }: View): Expiry[] =>
    soonestFirst(
        members.flatMap(({ report }) => [
            { certificate: "the members' certificate", ends: report?.certificateEnds },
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

/**
 * Whether the certificate expires soon and is due. `pulumi up` renews with half the lifetime left, and cert-manager with a third.
 * The clients' certificates last as long as the members'.
 */
export function needsRenewal(view: View, { certificate, ends }: Expiry, now: Date): boolean {
    const own = view.members.find(({ report }) => report?.certificateBegins)?.report;
    const isCa = certificate === CURRENT_CA || certificate === PREVIOUS_CA;
    const lifetime = own && !isCa ? +own.certificateEnds! - +own.certificateBegins! : Infinity;
    return +ends - +now < Math.min(WARNING_MS, lifetime * (issued(view).length > 0 ? 0.5 : 0.33));
}

/** Whether the stack is older than `tlsLifetime`, and has not set it. */
export const inheritsLifetime = (view: View): boolean => publishedBy(view)[INHERITED_LIFETIME] === "true";
