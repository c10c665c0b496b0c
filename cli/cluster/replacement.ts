/** What the CronJob for lost members has recorded in the cluster state; see scripts/replace/replace.sh. */
import { formatAge, printable } from "../terminal/output";
import { isHealthy, isLeaving } from "./evidence";
import { findObject, type View } from "./view";

export interface Replacement {
    state: "waiting" | "blocked" | "begun" | "done";
    member: string;
    /** Why the replacement is blocked, for programs. */
    code?: string;
    text: string;
}

/** The current replacement, or else the last one. Without the CronJob, the records are stale. */
export function findReplacement(view: View, now = Date.now()): Replacement | undefined {
    const { name, names } = view.cluster;
    const { replacement = "", replaced = "" } = (findObject(view, "CronJob", names.replacement) && view.state) ?? {};
    const [state, ordinal, ...words] = printable(replacement || replaced).split(" ");
    const member = `${name}-${ordinal}`;
    const ago = formatAge(now / 1000 - Number(words[1]));
    switch (state) {
        case "waiting": {
            const left = formatAge(Math.max(0, Number(words[2]) - Number(words[1])));
            return { state, member, text: `${member} has lost its node, and gets a new volume in about ${left}` };
        }
        case "blocked":
            // The CronJob's next run removes the record of a member that has returned.
            if (view.members.some((each) => each.name === member && isHealthy(each) && !isLeaving(each))) {
                return undefined;
            }
            return { state, member, code: words[0], text: `${member} is not replaced: ${words.slice(1).join(" ")}` };
        case "begun":
            return { state, member, text: `the replacement of ${member} began ${ago} ago, and it does not serve yet` };
        case "done":
            return { state, member, text: `${member} was given a new volume ${ago} ago` };
        default:
            return undefined;
    }
}
