/**
 * The names in the certificate that all members share. They cover every possible ordinal, so scaling needs no new
 * certificate.
 */
import type * as pulumi from "@pulumi/pulumi";
import { isIP } from "net";

import { memberServiceName, namesOf, ordinalsOf, stableHost } from "../../names";
import { hostsOfMembers } from "../../settings/formats/member-services";
import { isSet, resolved, type Options, type OptionsIn } from "../../settings/options";

export interface CertificateNames {
    dns: pulumi.Input<string[]>;
    addresses: pulumi.Input<string[]>;
}

/**
 * Besides the names that clients use, etcd needs two more. The wildcard covers each member's own name. The headless
 * Service's name distinguishes a peer from a client (scripts/member/start.sh), and resolves to all pod addresses, which
 * etcd compares with a peer's source address.
 */
export function certificateNames(options: Options): CertificateNames {
    return {
        dns: resolved(options, [...HOST_KEYS, "namespace", "clusterDomain"], (plain) =>
            unique([
                ...dnsNames(plain),
                // An issuer may allow only certain names, and would then refuse to renew the certificate.
                ...(isSet(options, "tlsIssuer") ? [] : otherClusterNames(plain)),
                ...externalHosts(plain).filter((host) => !isIP(host)),
            ]),
        ),
        addresses: resolved(options, HOST_KEYS, (plain) =>
            unique(["127.0.0.1", "::1", ...externalHosts(plain).filter((host) => isIP(host))]),
        ),
    };
}

/** etcd takes a common name for a user, and its JSON gateway connects with this certificate. So no user may have that name. */
export const commonName = ({ name }: Options): string => (name === "root" ? "root members" : name);

const HOST_KEYS = ["externalHost", "memberServices", "tlsExtraNames"] as const;

/** The hosts that the user named, without the brackets around an IPv6 address. */
function externalHosts({ externalHost, memberServices, tlsExtraNames }: OptionsIn<typeof HOST_KEYS>): string[] {
    const hosts = [
        ...(externalHost === undefined ? [] : [externalHost]),
        ...hostsOfMembers(memberServices),
        ...tlsExtraNames,
    ];
    return hosts.map((each) => each.replace(/^\[|\]$/g, ""));
}

const unique = (names: string[]): string[] => [...new Set(names)];

function dnsNames({ name, namespace, clusterDomain }: Options<"namespace" | "clusterDomain">): string[] {
    const { headlessService, clientService } = namesOf(name);
    const short = `${namespace}.svc`;
    const full = `${short}.${clusterDomain}`;
    return [
        `${headlessService}.${short}`,
        `${headlessService}.${full}`,
        `*.${headlessService}.${short}`,
        `*.${headlessService}.${full}`,
        clientService,
        `${clientService}.${namespace}`,
        `${clientService}.${short}`,
        `${clientService}.${full}`,
        "localhost",
    ];
}

/** The names beyond `dnsNames` that cluster DNS resolves to a member. */
function otherClusterNames({
    name,
    namespace,
    clusterDomain,
    memberServices,
}: Options<"namespace" | "clusterDomain" | "memberServices">): string[] {
    const { headlessService } = namesOf(name);
    const suffixes = ["", `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.${clusterDomain}`];
    const services = memberServices ? ordinalsOf().map((ordinal) => memberServiceName(name, ordinal)) : [];
    return [
        headlessService,
        `${headlessService}.${namespace}`,
        `*.${headlessService}.${namespace}`,
        // OpenSSL and Node.js ignore a wildcard that is followed by a single label.
        ...ordinalsOf().map((ordinal) => `${name}-${ordinal}.${headlessService}`),
        // These names are included even without `stableAddresses`, because the members use both kinds while that setting changes.
        ...ordinalsOf().map((ordinal) => stableHost(name, ordinal, namespace, clusterDomain)),
        ...services.flatMap((service) => suffixes.map((suffix) => service + suffix)),
    ];
}
