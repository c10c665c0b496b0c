/** `doctor`: what is wrong, whether the data is safe, and what to run next. It changes nothing. */
import type { Command } from "commander";

import { describeArchive, readArchive } from "../../backups/archive-state";
import type { Cluster } from "../../cluster/cluster";
import { fetchHashes } from "../../cluster/hashes";
import { fetchObstacles } from "../../cluster/obstacles";
import { findReplacement } from "../../cluster/replacement";
import { readViewOfAnyVersion } from "../../cluster/view";
import { add } from "../../command-line";
import { readWarnings } from "../../diagnosis/diagnose";
import type { Finding } from "../../diagnosis/finding";
import { describeCopy, describeJoin, findUnfinishedMigration } from "../../diagnosis/old-members";
import { readProtection } from "../../diagnosis/protection";
import {
    describeSlowness,
    findSlowness,
    isSustained,
    REMEDIES,
    SLOW_MANUAL,
    type Slowness,
} from "../../diagnosis/slow";
import { EXIT } from "../../terminal/errors";
import { log, print, type OutputOptions } from "../../terminal/output";
import { advise } from "./accepted-advice";
import { readOpenItems } from "./checklist";
import { sampleIdleDisks } from "./idle-disks";
import { checkClients } from "./locked-out";
import { readRejectedClients, type Note } from "./rejected-clients";

const PATIENCE_MS = 5000;

export function addDoctor(program: Command): void {
    add(
        program,
        "doctor",
        "Says what is wrong, whether the data is safe, and what to run next. It tries each client's login. For a healthy cluster, it lists the open items of the production checklist. It notes what slowed the members down, and the clients that etcd rejected, in the last minutes. It changes nothing.",
        ["doctor"],
        doctor,
    );
}

export async function doctor(cluster: Cluster, options: OutputOptions): Promise<number> {
    const notice = setTimeout(() => log("- waiting for the members' answers"), PATIENCE_MS).unref();
    const [first, warnings] = await Promise.all([readViewOfAnyVersion(cluster), readWarnings(cluster)]);
    // A cluster that cannot take these few requests has other findings, which the first view shows.
    const view = await sampleIdleDisks(first).catch(() => first);
    const [archive, clients, protection] = await Promise.all([
        readArchive(view),
        checkClients(view),
        readProtection(cluster),
    ]);
    const notes = [...clients.notes, ...(await readRejectedClients(view, clients.logins))];
    const observed = { ...(await fetchObstacles(await fetchHashes(view))), archive, protection };
    clearTimeout(notice);
    const findings = advise(observed, warnings, new Date(), clients.findings).map((finding) => ({
        ...finding,
        problem: cluster.adapt(finding.problem),
        advice: finding.advice && cluster.adapt(finding.advice),
        next: cluster.adapt(finding.next),
    }));
    const replacement = findReplacement(view);
    const automatic = replacement ? [`Automatic replacement: ${replacement.text}.`] : [];
    const unfinishedMigration = findUnfinishedMigration(view);
    const slowness = findSlowness(view);
    const paragraphs = [...describeSpeed(slowness), ...describeNotes(notes)];
    if (findings.length > 0) {
        print(
            options,
            { healthy: false, findings, notes, slowness, archive, replacement, unfinishedMigration },
            [describe(findings), ...automatic, ...describeCopy(view), ...paragraphs].join("\n\n"),
        );
        return EXIT.unhealthy;
    }
    const checklist = await readOpenItems(view);
    const open = [
        "",
        "Open items of docs/production.md, 'Production checklist':",
        ...checklist.map((item) => `  - ${item}`),
    ];
    const state = slowness.some(({ verdict }) => verdict === "new")
        ? "serves, but was slow just now. To see whether that lasts, run this again in a minute"
        : "is healthy";
    const lines = [
        `${cluster.name} in namespace ${cluster.namespace} ${state}.`,
        ...describeJoin(view),
        ...describeCopy(view),
        ...(archive ? [describeArchive(archive)] : []),
        ...automatic,
        ...paragraphs.flatMap((paragraph) => ["", paragraph]),
        ...(checklist.length > 0 ? open : []),
    ];
    const value = { healthy: true, findings, notes, slowness, checklist, archive, replacement, unfinishedMigration };
    print(options, value, lines.join("\n"));
    return EXIT.ok;
}

/** One paragraph on what is not among the findings, or none. */
function describeSpeed(slowness: Slowness[]): string[] {
    const notes = slowness.filter((each) => !isSustained(each));
    const lines = [
        `Notes on speed; see ${SLOW_MANUAL}:`,
        ...notes.map((note) => `  - ${describeSlowness([note])} ${REMEDIES[note.id]}`),
    ];
    return notes.length > 0 ? [lines.join("\n")] : [];
}

/** One paragraph, or none. */
function describeNotes(notes: Note[]): string[] {
    const lines = [
        "Notes on clients; see docs/troubleshooting.md, 'A client cannot connect':",
        ...notes.map(({ text }) => `  - ${text}`),
    ];
    return notes.length > 0 ? [lines.join("\n")] : [];
}

/** Only the first finding gets advice and a command, because the others often follow from it. */
function describe([first, ...others]: Finding[]): string {
    const { problem, data, advice, next, manual } = first!;
    const lines = [
        `Problem: ${problem}`,
        `Data:    ${data}`,
        ...(advice ? [`Advice:  ${advice.replaceAll("\n", "\n         ")}`] : []),
        `Next:    ${next}`,
        `Manual:  ${manual}`,
        ...(others.length > 0 ? ["", "Also found:", ...others.map((other) => `  - ${summary(other)}`)] : []),
    ];
    return lines.join("\n");
}

/** A problem's first sentence. The later ones are advice, except in two findings, where they name the cause. */
const summary = ({ id, problem }: Finding): string =>
    ["member-stuck", "volume-unmountable"].includes(id) ? problem : problem.split(/(?<=\.) /)[0]!;
