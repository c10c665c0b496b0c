/**
 * For whom the members' one certificate is made out. Nothing here depends on the number of members: an ordinal that is not
 * yet born finds its name there already, so scaling makes no new certificate.
 */
import type * as pulumi from "@pulumi/pulumi";
import { isIP } from "net";

import { derive } from "../util/unresolved";
import { namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { hostsOfMembers } from "../config/settings/member-service-options";

export interface CertificateNames {
    dns: pulumi.Input<string[]>;
    addresses: pulumi.Input<string[]>;
}

/** What those names are made of. */
type Parts = {
    namespace: string;
    clusterDomain: string;
    externalHost: string | undefined;
};

/**
 * What etcd itself asks for, beside what clients connect to: the name of a member for those who dial it (the wildcard), and the
 * bare name of the members' Service, by which a member that dials is told from a client (scripts/member/start.sh), and whose addresses,
 * those of all pods, must have the one that it dials from.
 */
export function certificateNames(options: EtcdOptions): CertificateNames {
    const { name, namespace, clusterDomain, externalHost } = options;
    const ofMembers = hostsOfMembers(options.memberServices);
    /** Where clients outside connect, without the brackets that an IPv6 address may be written in. */
    const outside = (host: string | undefined) => {
        const hosts = [...(host === undefined ? [] : [host]), ...ofMembers];
        return [...new Set(hosts.map((each) => each.replace(/^\[|\]$/g, "")))];
    };
    return {
        dns: derive({ namespace, clusterDomain, externalHost }, (known: Parts) => [
            ...dnsNames(name, known),
            ...outside(known.externalHost).filter((host) => !isIP(host)),
        ]),
        addresses: derive({ host: externalHost }, ({ host }: { host: string | undefined }) => [
            "127.0.0.1",
            "::1",
            ...outside(host).filter((each) => isIP(each)),
        ]),
    };
}

function dnsNames(name: string, { namespace, clusterDomain }: Parts): string[] {
    const { headlessService, clientService } = namesOf(name);
    const inside = `${namespace}.svc`;
    const full = `${inside}.${clusterDomain}`;
    return [
        `${headlessService}.${inside}`,
        `${headlessService}.${full}`,
        `*.${headlessService}.${inside}`,
        `*.${headlessService}.${full}`,
        clientService,
        `${clientService}.${namespace}`,
        `${clientService}.${inside}`,
        `${clientService}.${full}`,
        "localhost",
    ];
}
