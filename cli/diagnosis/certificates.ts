/** The findings about certificates. */
import { PREVIOUS_CA } from "../../components/etcd-cluster/for-cli";
import { allExpiries, mountedExpiries, needsRenewal, usesCertManager, type Expiry } from "../cluster/certificates";
import type { View } from "../cluster/view";
import { formatAge } from "../terminal/output";
import { SAFE, type Finding } from "./finding";

const RENEW = "This command renews a generated certificate; renew any other at its source.";

export function expiredOnMembers(view: View, now: Date): Finding | undefined {
    const expiry = mountedExpiries(view).find(({ ends }) => ends <= now);
    const finding = expiry && describe(view, expiry, now);
    return finding && { ...finding, advice: `Do not start a recovery. ${finding.advice!}` };
}

/** An expired certificate that no member uses, such as a client's, which `pulumi up` delivers only after the rollout. */
export function expiredElsewhere(view: View, now: Date): Finding | undefined {
    const expiry = allExpiries(view, now).find(({ ends }) => ends <= now);
    return expiry && !expiredOnMembers(view, now) ? describe(view, expiry, now) : undefined;
}

export function dueCertificate(view: View, now: Date): Finding | undefined {
    const expiry = allExpiries(view, now).find((each) => needsRenewal(view, each, now));
    return expiry && expiry.ends > now ? describe(view, expiry, now) : undefined;
}

function describe(view: View, expiry: Expiry, now: Date): Finding {
    const { certificate, ends } = expiry;
    const seconds = (+ends - +now) / 1000;
    return {
        id: seconds > 0 ? "certificate-expires" : "certificate-expired",
        problem: `T${certificate.slice(1)} ${seconds > 0 ? `expires in ${formatAge(seconds)}` : "has expired, so new connections fail"}.`,
        data: SAFE,
        ...remedy(view, expiry),
        manual: "docs/tls-and-secrets.md, 'Expired certificates'",
    };
}

function remedy(view: View, { certificate, begins }: Expiry): Pick<Finding, "advice" | "next"> {
    const { cluster } = view;
    if (certificate === PREVIOUS_CA) {
        return {
            advice: "Give every client that has its own copy the current one.",
            next: "pulumi stack output caCert",
        };
    }
    if (begins && usesCertManager(view)) {
        return {
            advice: "cert-manager should have renewed it. Make sure that its controller runs, and fix what this command reports.",
            next: cluster.kubectlCommand(`describe certificates.cert-manager.io --selector=k8s-app=${cluster.name}`),
        };
    }
    return { advice: RENEW, next: "pulumi up" };
}
