import type { Recorded } from "../../resources/shared/context";
import { inputsOf } from "../../settings/options";
import { FIRST_CA } from "../../settings/topics/tls";
import { caRefusals } from "./ca-rotation";
import type { Guard } from "./guard";
import { tlsRefusals } from "./tls-migration";

/** Whether both updates use only generated CAs, so that ca-rotation.ts guards the change. */
const isCaRotation = (before: Recorded, after: Recorded): boolean =>
    [before, after].every(({ tls, tlsMigration }) => tls === "generated" && tlsMigration === undefined);

export const TLS_GUARD: Guard = {
    // Defaults are omitted (no TLS, the first CA), because older stacks never recorded them. Only a certificate fixes the domain.
    record: (options) =>
        options.tls === "off"
            ? { clusterDomain: undefined }
            : {
                  ...inputsOf(options, ["tls", "tlsSecret", "tlsIssuer", "tlsMigration"]),
                  ...(options.tlsCaGenerations.join() !== FIRST_CA.join() && inputsOf(options, ["tlsCaGenerations"])),
              },
    permits: ({ before, after }) => ((before.tls === undefined) !== (after.tls === undefined) ? ["clusterDomain"] : []),
    refusals: ({ before, after, succeeded }) =>
        isCaRotation(before, after)
            ? caRefusals(before.tlsCaGenerations, after.tlsCaGenerations, succeeded)
            : tlsRefusals(before, after, succeeded),
};
