/** Validation and defaults for the fields of `memberServices`. */
import { ClientServiceType } from "../args";
import { annotations } from "../config/spelling/maps";
import { fieldsOf } from "../config/spelling/respell";
import { hostName } from "../config/spelling/scalars";
import { isAnnotations, isHost, isOneOf, isRecord } from "../config/checks";
import { fieldProblems, type Fields } from "../config/fields";
import type { Problem } from "../config/problem";
import { MAX_REPLICAS } from "../members/settings";
import { ANNOTATIONS, type PlainArgs } from "../config/setting";

/** `memberServices` with its defaults applied. */
export interface MemberServices {
    type: ClientServiceType;
    host?: string;
    annotations: Record<string, string>;
}

export const memberServicesOption = ({ memberServices }: Pick<PlainArgs, "memberServices">) =>
    memberServices && { ...memberServices, annotations: memberServices.annotations ?? {} };

const ORDINAL = "%d";

/** Replaces each `%d` with a member's ordinal. */
export const withOrdinal = (text: string, ordinal: number) => text.replaceAll(ORDINAL, String(ordinal));

/** The external hosts of all possible members, not only the current ones, so that scaling does not change the certificate. */
export function hostsOfMembers(services: MemberServices | undefined): string[] {
    const { host } = services ?? {};
    const ordinals = Array.from({ length: MAX_REPLICAS }, (_, ordinal) => ordinal);
    return host === undefined ? [] : [...new Set(ordinals.map((ordinal) => withOrdinal(host, ordinal)))];
}

const FIELDS: Fields = {
    type: {
        check: isOneOf(Object.values(ClientServiceType)),
        allowed: "ClusterIP, NodePort or LoadBalancer",
        required: true,
    },
    host: {
        check: (value) => typeof value === "string" && isHost(withOrdinal(value, 0)),
        spelling: hostName,
        allowed: "a host name or IP address, in which %d stands for the member's ordinal",
    },
    annotations: { check: isAnnotations, spelling: annotations, allowed: ANNOTATIONS },
};

export const memberServicesSpelling = fieldsOf(FIELDS);

export const MEMBER_SERVICES_SHAPE = "an object with type, and optionally host and annotations";

/** Every problem in `memberServices`, by field. */
export function memberServiceProblems(value: unknown): Problem[] {
    if (!isRecord(value)) {
        return [{ key: "memberServices", value, allowed: MEMBER_SERVICES_SHAPE }];
    }
    const { type, host } = value;
    const isSharedHost =
        typeof type === "string" &&
        type !== ClientServiceType.NodePort &&
        typeof host === "string" &&
        !host.includes(ORDINAL);
    const fix =
        "Each member has its own address unless the type is NodePort. Put %d in the host, as in etcd-%d.example.org.";
    const problems = fieldProblems("memberServices", value, FIELDS);
    return problems.length === 0 && isSharedHost ? [{ key: "memberServices.host", value: host, fix }] : problems;
}
