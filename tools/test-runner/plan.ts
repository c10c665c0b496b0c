/** Which tiers `npm test` and `npm run test:all` run, and in which order. */
import type { Plan } from "./tier";
import * as tiers from "./tiers";

/** The files of tests/integration that `npm test` runs on every commit. `npm run test:all` runs the others. */
const CORE_SCRIPTS: string[] = ["bootstrap", "loss", "backup-restore", "corruption"];

export const PLAN: Plan = {
    gate: [[tiers.lint, tiers.typecheck, tiers.tarball, tiers.functions], [tiers.unit]],
    rest: [[tiers.journey], [tiers.coreScripts(CORE_SCRIPTS), tiers.interruptions, tiers.explore]],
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
    ],
    apart: [tiers.commands, tiers.performance],
};
