/** What `memberServices` may be, and what it comes to for each member. */
import { ClientServiceType, type EtcdMemberServices } from "../../args";
import { isAnnotations, isHost, isOneOf, isRecord } from "../validation/checks";
import { brokenParts, type Parts } from "../validation/parts";
import type { Problem } from "../validation/problem";
import { MOST_REPLICAS } from "./members";
import { ANNOTATIONS } from "./setting";

/** As the objects of Kubernetes are made of it. */
export interface MemberServices {
    type: ClientServiceType;
    host?: string;
    annotations: Record<string, string>;
}

export const memberServicesOption = ({ memberServices }: { memberServices?: EtcdMemberServices }) =>
    memberServices && { ...memberServices, annotations: memberServices.annotations ?? {} };

const ORDINAL = "%d";

/** A text that is for all members, as it is for one. */
export const ofOrdinal = (text: string, ordinal: number) => text.replaceAll(ORDINAL, String(ordinal));

/** Where clients outside find the members; also those that are not yet born, so that a certificate stays the same when they are. */
export function hostsOfMembers(services: MemberServices | undefined): string[] {
    const { host } = services ?? {};
    const ordinals = Array.from({ length: MOST_REPLICAS }, (_, ordinal) => ordinal);
    return host === undefined ? [] : [...new Set(ordinals.map((ordinal) => ofOrdinal(host, ordinal)))];
}

const PARTS: Parts = {
    type: {
        check: isOneOf(Object.values(ClientServiceType)),
        allowed: "ClusterIP, NodePort or LoadBalancer",
        required: true,
    },
    host: {
        check: (value) => typeof value === "string" && isHost(ofOrdinal(value, 0)),
        allowed: "a host name or an IP address, in which %d is the ordinal of the member",
    },
    annotations: { check: isAnnotations, allowed: ANNOTATIONS },
};

export const MEMBER_SERVICE_KEYS = Object.keys(PARTS).join(", ");

/** All that is wrong with it, each under its own key. */
export function memberServiceProblems(value: unknown): Problem[] {
    if (!isRecord(value)) {
        return [{ key: "memberServices", value, allowed: MEMBER_SERVICE_KEYS }];
    }
    const { type, host } = value;
    const isOneForAll = type !== ClientServiceType.NodePort && typeof host === "string" && !host.includes(ORDINAL);
    const allowed = `with %d in it, as in etcd-%d.example.org: each member has an address of its own, but with type NodePort`;
    const broken = brokenParts("memberServices", value, PARTS);
    return broken.length === 0 && isOneForAll ? [{ key: "memberServices.host", value: host, allowed }] : broken;
}
