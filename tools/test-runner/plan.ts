/** Which tiers `npm test` and `npm test -- all` run, and in which order. */
import { check } from "./check-tier";
import type { Lane, Plan } from "./tier";
import * as tiers from "./tiers";

/** The files of tests/scripts that `npm test` runs on every commit. `npm test -- all` runs the others. */
const CORE_SCRIPTS: string[] = ["bootstrap", "loss", "backup-restore", "contract"];

/** Where the journey cannot run, the check on kind takes its place. */
const needsKind = tiers.journey.unavailable() !== undefined;

/** Nothing takes longer than the journey, so it waits only for the static checks. */
const LANES: Lane[] = [
    [tiers.journey],
    [tiers.functions, tiers.unit],
    [tiers.coreScripts(CORE_SCRIPTS), tiers.interruptions, tiers.explore],
];

export const PLAN: Plan = {
    gate: [[tiers.lint], [tiers.typecheck, tiers.tarball]],
    // Other tests beside it would starve the kind node of CPU on a small machine.
    rest: needsKind ? [[...LANES.flat(), check]] : LANES,
    extended: [
        tiers.scripts,
        tiers.archive,
        tiers.cluster,
        tiers.plugins,
        tiers.tools,
        tiers.drills,
        tiers.examples,
        tiers.clients,
        tiers.faults,
        tiers.upgrade,
        tiers.availability,
        tiers.migration,
        tiers.project,
    ],
    apart: [tiers.cancel, tiers.commands, ...(needsKind ? [] : [check])],
};
