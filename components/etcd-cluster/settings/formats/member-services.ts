import { ordinalsOf } from "../../names";
import type { Plain } from "../../util/unresolved";
import { ClientServiceType, type EtcdMemberServices } from "../types/network";
import { isHost } from "../values/checks";
import { fieldProblems, type Fields } from "../values/fields";
import type { Problem } from "../values/problem";
import { fieldsOf } from "../values/respell";
import { hostName } from "../values/scalar-spelling";
import { ANNOTATIONS, choiceOf, objectSetting } from "../values/setting";

const ORDINAL = "%d";

export const withOrdinal = (text: string, ordinal: number) => text.replaceAll(ORDINAL, String(ordinal));

/** The external hosts of all possible members, not only the current ones, so that scaling does not change the certificate. */
export function hostsOfMembers(services: Plain<EtcdMemberServices> | undefined): string[] {
    const { host } = services ?? {};
    return host === undefined ? [] : [...new Set(ordinalsOf().map((ordinal) => withOrdinal(host, ordinal)))];
}

const FIELDS: Fields<EtcdMemberServices> = {
    type: { ...choiceOf(ClientServiceType), required: true },
    host: {
        check: (value) => typeof value === "string" && isHost(withOrdinal(value, 0)),
        spelling: hostName,
        allowed: "a host name or IP address, in which %d stands for the member's ordinal",
    },
    annotations: ANNOTATIONS,
};

function problemsOf(value: Record<string, unknown>): Problem[] {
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

export const MEMBER_SERVICES = objectSetting(
    "memberServices",
    "an object with type, and optionally host and annotations",
    fieldsOf(FIELDS),
    problemsOf,
);
