/** Which certificate expires first. The pods report what they have mounted, and the program publishes what it has issued. */
import { EXPIRIES, INHERITED_LIFETIME, PREVIOUS_CA } from "../../components/etcd-cluster/names";
import { printable } from "../support/output";
import { objectOf, type View } from "./view";

export interface Expiry {
    /** Such as "the CA". */
    certificate: string;
    ends: Date;
}

const publishedBy = (view: View): Record<string, string> =>
    objectOf(view, "ConfigMap", view.cluster.names.certificates)?.data ?? {};

function issued(view: View): Expiry[] {
    try {
        const all = Object.entries(JSON.parse(publishedBy(view)[EXPIRIES] ?? "{}") as Record<string, string>);
        return all.map(([certificate, end]) => ({ certificate: printable(certificate), ends: new Date(end) }));
    } catch {
        return [];
    }
}

/** Once the previous CA has expired, no client can be using it, so it no longer counts. */
export function firstExpiryOf(view: View, now: Date): Expiry | undefined {
    const mounted = view.members.flatMap(({ report }) => [
        { certificate: "the members' certificate", ends: report?.certificateEnds },
        { certificate: "the CA", ends: report?.caEnds },
    ]);
    return [...mounted, ...issued(view)]
        .filter((each): each is Expiry => !Number.isNaN(Number(each.ends)))
        .filter(({ certificate, ends }) => certificate !== PREVIOUS_CA || ends > now)
        .sort((a, b) => +a.ends - +b.ends)[0];
}

/** Whether the stack is older than `tlsLifetime`, and has not set it. */
export const inheritsLifetime = (view: View): boolean => publishedBy(view)[INHERITED_LIFETIME] === "true";
