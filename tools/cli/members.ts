/** Gets the member table by running /scripts/members.sh in the first pod that answers. */
import type { ClusterOfStack } from "./cluster-of-stack";
import type { Kubectl } from "./kubectl";

/** A row of the table, keyed by column. */
export type Member = Record<"name" | "id" | "role" | "version" | "dbSize" | "health", string>;

/** Throws with the last pod's error if no pod can print the table. */
export async function memberTable(
    kubectl: Kubectl,
    { statefulSet, namespace, endpoints }: ClusterOfStack,
): Promise<string> {
    let problem = "";
    for (const ordinal of endpoints.keys()) {
        const pod = `${statefulSet}-${ordinal}`;
        const script = ["--", "/toolbox/sh", "/scripts/members.sh"];
        const where = ["--namespace", namespace, pod, "--container", "etcd"];
        const { status, stdout, stderr } = await kubectl("exec", ...where, ...script);
        if (status === 0) {
            return stdout;
        }
        problem = `${pod}: ${stderr.trim()}`;
    }
    throw new Error(`no member could show the member table. ${problem}`);
}

/** Parses the table's rows and the alarm lines below them. */
export function readTable(table: string): { members: Member[]; alarms: string[] } {
    const [, ...lines] = table.trimEnd().split("\n");
    const rows = lines.filter((line) => !line.startsWith("alarm "));
    const members = rows.map((line) => {
        // The first column can contain a space: "(not started)".
        const [name, id, role, version, dbSize, health] = line.split(/ {2,}|(?<!\(not) (?=\S)/) as string[];
        return { name, id, role, version, dbSize, health } as Member;
    });
    return { members, alarms: lines.filter((line) => line.startsWith("alarm ")) };
}
