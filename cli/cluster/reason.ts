/** Why a member is not healthy: a reason code for programs, and a sentence for people. */
import { POD_CODES } from "../../components/etcd-cluster/for-cli";
import { printable } from "../terminal/output";

/** A code from a member's scripts, or one for a cause that only Kubernetes reports. */
export type Code =
    (typeof POD_CODES)[number] | "image" | "pod-refused" | "silent" | "unmountable" | "unschedulable" | "other";

export interface Reason {
    code: Code;
    text: string;
    fields?: Record<string, string>;
}

/** Parses a member's status file or termination message. A newer pod may report a code that this version does not know. */
export function parseReason(status: string): Reason {
    const lines = status.trim().split("\n").map(printable);
    const text = lines[0]!;
    const line = /^reason-code: (.*)/.exec(lines.at(-1)!)?.[1] ?? "";
    const [, word, field, value] = /^(\S*)(?: (\w+)=(.*))?/.exec(line)!;
    const code = POD_CODES.find((each) => each === word) ?? "other";
    return { code, text, ...(field && { fields: { [field]: value! } }) };
}

/** Whether the scripts keep etcd stopped to protect the cluster from this member's data. */
export const isFence = ({ code }: Reason): boolean => /^(held|refused)-/.test(code);
