/** Findings on the clients that cannot log in with their Secret, or that lack a declared permission. */
import { memberVariable, type View } from "../../cluster/view";
import { SAFE, type Finding } from "../../diagnosis/finding";
import { printable } from "../../terminal/output";
import { auditAccess } from "../access/audit";
import { locksOut, type Difference } from "../access/differences";
import { leakAdvice, repairCommand } from "../access/repair";
import type { KnownLogins, Note } from "./rejected-clients";

export interface ClientsCheck {
    findings: Finding[];
    notes: Note[];
    logins: KnownLogins;
}

export async function checkClients(view: View): Promise<ClientsCheck> {
    const nothing: ClientsCheck = { findings: [], notes: [], logins: new Map() };
    // Other findings explain why root cannot list the members.
    if (!view.state?.logins || !view.membership || memberVariable(view, "AUTH") === "off") {
        return nothing;
    }
    try {
        const { differences, verified, unchecked } = await auditAccess(view);
        const lockouts = differences.filter(locksOut);
        const rejected = lockouts.filter(({ id }) => id !== "permission-missing").map(({ user }) => user);
        return {
            findings: lockouts.map((difference) => findingOf(view, difference)),
            notes: unchecked.map((text) => ({ id: "logins-unchecked", text })),
            logins: new Map([...verified, ...rejected].map((user) => [user, verified.includes(user)])),
        };
    } catch (error) {
        const text = `The clients' logins were not checked: ${printable((error as Error).message)}`;
        return { ...nothing, notes: [{ id: "logins-unchecked", text }] };
    }
}

function findingOf({ cluster }: View, difference: Difference): Finding {
    const state = difference.id === "permission-missing" ? "has lost access" : "is locked out";
    return {
        id: `client-${difference.id}`,
        problem: `The client ${difference.client} ${state}: ${difference.text.replace(/^The/, "the")}`,
        data: SAFE,
        advice: leakAdvice(cluster, difference),
        next: repairCommand(cluster, difference),
        manual: "docs/clients.md, 'Repair a login'",
    };
}
