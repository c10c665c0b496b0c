/** The kubectl commands that messages print. */
import { quoted } from "../../util/quoted";
import type { ApiServer, ObjectReference } from "./api-server";

/** How a printed kubectl command starts, so that it reaches this cluster whatever the current context is. */
export const kubectlFor = ({ context }: ApiServer, namespace?: string): string =>
    ["kubectl", context && `--context ${quoted(context)}`, namespace && `-n ${namespace}`].filter(Boolean).join(" ");

const INTERRUPTED_GUIDE = "See docs/troubleshooting.md, 'Interrupted or failed pulumi up'.";

/** The error for a leftover that only a person may delete. */
export function leftoverError(api: ApiServer, { kind, metadata }: ObjectReference, why: string): Error {
    const flags = kind === "StatefulSet" ? " --cascade=orphan" : "";
    return new Error(
        [
            `an interrupted update has created the ${kind} ${metadata.name}, and Pulumi has not recorded it. ${why}`,
            `  ${kubectlFor(api, metadata.namespace)} delete ${kind.toLowerCase()} ${metadata.name}${flags} && pulumi up`,
            INTERRUPTED_GUIDE,
        ].join("\n"),
    );
}
