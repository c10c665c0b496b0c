/**
 * `restore --prefix`: brings some keys back from any source while the cluster serves. The comparison is kept in a local file.
 * That file holds the values that are replaced, and lets an interrupted run continue without comparing again. Given as the source,
 * it undoes that run.
 */
import { createHash } from "crypto";
import * as fs from "fs";

import { base64, shown } from "../../backups/key-text";
import type { Cluster } from "../../cluster/cluster";
import { withMember } from "../../cluster/connection";
import { byQuorum, cannotSee } from "../../cluster/evidence";
import { largestDbSize, quotaBytes, readView, type View } from "../../cluster/view";
import { removingAfterwards } from "../../support/local-file";
import { EXIT, Refusal } from "../../terminal/errors";
import { print, printable, quoted, log, formatSize } from "../../terminal/output";
import { carryOut, type Plan, type Result, type SafetyOptions } from "../../terminal/plan";
import { readDifferences, saveDifferences } from "./prefix-file";
import { compareWithSource } from "./prefix-source";
import { estimateGrowth, USABLE_QUOTA, writeDifferences, type Applied } from "./prefix-write";

const SHOWN_KEYS = 20;
const ACTIONS = ["add", "change", "delete", "skip"] as const;
const NOT_ATOMIC =
    "It is not atomic: clients see the keys change in batches. A key that changed since the comparison is left alone.";

type Changes = Record<(typeof ACTIONS)[number], string[]>;

interface Comparison {
    clusterId: string;
    /** The name that the file has while its keys are written. */
    unfinished: string;
    /** Where the differences are now. Until the plan is confirmed, that is a temporary file. */
    file: string;
    source: string;
    heading: string[];
    isOwnHistory?: boolean;
}

/** `source` is `backup:SELECTOR`, `archive:SELECTOR`, or the path of a snapshot or an undo file. */
export async function restorePrefix(
    cluster: Cluster,
    options: SafetyOptions,
    prefix: string,
    source: string,
): Promise<number> {
    const view = await readView(cluster);
    const down = "--prefix writes into a serving cluster, and this one has no quorum.";
    const problem = byQuorum(view, { serving: undefined, down, unknown: cannotSee(view) });
    if (problem) {
        throw new Refusal(`${problem} Next: ${cluster.command("doctor")}`);
    }
    const part = `${cluster.name}-comparison-${shortHash(prefix, source)}.jsonl.part`;
    return removingAfterwards(part, async () => {
        const comparison = await findComparison(view, prefix, source, part);
        const { changes, growth } = await readChanges(comparison.file);
        const lines = [...comparison.heading, ...describe(changes)];
        const unwritten = { ...changes, written: 0, conflicts: [] };
        if (countWrites(changes) === 0) {
            const cause = `: no key with this prefix differs. ${cluster.command(`history --prefix ${quoted(prefix)}`)} shows when they changed`;
            log([...lines, `There is nothing to write${changes.skip.length > 0 ? "" : cause}.`].join("\n"));
            print(options, unwritten, "No key was written.");
            return EXIT.ok;
        }
        // An interrupted run may have written most of the keys. Each batch is checked too.
        refuseIfTooLarge(view, comparison.file === part ? growth : 0, comparison.isOwnHistory);
        const steps = [{ action: "restore" as const, source: comparison.source, clusterId: comparison.clusterId }];
        const plan: Plan = { text: [...lines, NOT_ATOMIC], steps, risks: ["data-loss"] };
        return carryOut(cluster, options, plan, () => apply(view, prefix, comparison, changes), unwritten);
    });
}

const shortHash = (...parts: string[]): string =>
    createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 8);

/** Saves the differences in `part`, unless an interrupted run of the same command has left its own. */
const findComparison = (view: View, prefix: string, source: string, part: string): Promise<Comparison> =>
    withMember(view, async (etcd) => {
        const { clusterId } = await etcd.position();
        const unfinished = `${view.cluster.name}-unfinished-${shortHash(clusterId, prefix, source)}.jsonl`;
        if (fs.existsSync(unfinished)) {
            const heading = `This continues the interrupted restore in ${unfinished}. To compare again instead, move that file away.`;
            return { clusterId, unfinished, file: unfinished, source: unfinished, heading: [heading] };
        }
        const {
            name,
            text,
            notes = [],
            isOwnHistory,
        } = await compareWithSource({ view, etcd, prefix, output: part }, source);
        const heading = `This brings all keys that start with ${shown(base64(prefix))} back to ${text}:`;
        return {
            clusterId,
            unfinished,
            file: part,
            source: name,
            heading: [...notes, heading].map(printable),
            isOwnHistory,
        };
    });

async function apply(view: View, prefix: string, comparison: Comparison, changes: Changes): Promise<Result> {
    const { cluster } = view;
    const { clusterId, file, unfinished } = comparison;
    const total = countWrites(changes);
    fs.renameSync(file, unfinished);
    const { written, conflicts } = await write(view, clusterId, unfinished, total);
    const saved = `${cluster.name}-replaced-${new Date().toISOString().replace(/[-:.]/g, "")}.jsonl`;
    const untouched = new Set(conflicts);
    await saveDifferences(
        readDifferences(unfinished, ({ key, hasLease }) => !hasLease && !untouched.has(key)),
        saved,
    );
    fs.rmSync(unfinished);
    const undo = `To undo this: ${cluster.command(`restore --prefix ${quoted(prefix)} ${saved}`)}`;
    const text = [
        `${written} of ${total} keys are restored. The replaced values are in ${saved}.`,
        ...(written > 0 ? [undo] : []),
        ...conflicts.map((key) => `  changed since the comparison, and left alone: ${shown(key)}`),
    ];
    const code = conflicts.length > 0 ? EXIT.unhealthy : EXIT.ok;
    return { value: { ...changes, written, conflicts, saved }, text: text.join("\n"), code };
}

const countWrites = (changes: Changes): number => changes.add.length + changes.change.length + changes.delete.length;

async function readChanges(file: string): Promise<{ changes: Changes; growth: number }> {
    const changes: Changes = { add: [], change: [], delete: [], skip: [] };
    let growth = 0;
    for await (const difference of readDifferences(file)) {
        const { key, past, current, hasLease } = difference;
        changes[hasLease ? "skip" : current === undefined ? "add" : past === undefined ? "delete" : "change"].push(key);
        growth += hasLease ? 0 : estimateGrowth(difference);
    }
    return { changes, growth };
}

/** Refuses if the keys may fill the database. Free pages do not count as space, because a large value may fit into none of them. */
export function refuseIfTooLarge(view: View, growth: number, isOwnHistory = false): void {
    const size = largestDbSize(view);
    const quota = quotaBytes(view) ?? Infinity;
    if (size + growth > USABLE_QUOTA * quota) {
        const reclaim = view.cluster.command("reclaim");
        const advice = isOwnHistory
            ? `Choose a longer prefix, or raise quotaBackendBytes. Do not run ${reclaim}, which would discard this revision.`
            : `Free space with ${reclaim}, raise quotaBackendBytes, or choose a longer prefix.`;
        throw new Refusal(
            `the keys need up to ${formatSize(growth)}, and the database has ${formatSize(size)} of its quota of ${formatSize(quota)}. A full database would stop every writer. ${advice}`,
        );
    }
}

const describe = (changes: Changes): string[] =>
    ACTIONS.filter((action) => changes[action].length > 0).flatMap((action) => {
        const keys = changes[action];
        const reason = action === "skip" ? " with a lease, because a lock must not come back" : "";
        return [
            `  ${action} ${keys.length} ${keys.length === 1 ? "key" : "keys"}${reason}`,
            ...keys.slice(0, SHOWN_KEYS).map((key) => `    ${shown(key)}`),
            ...(keys.length > SHOWN_KEYS ? [`    and ${keys.length - SHOWN_KEYS} more, which -o json lists`] : []),
        ];
    });

async function write(view: View, clusterId: string, file: string, total: number): Promise<Applied> {
    const result: Applied = { written: 0, conflicts: [] };
    const progress = setInterval(() => log(`  ${result.written} of ${total} keys`), 5000);
    try {
        await withMember(view, async (etcd) => {
            if ((await etcd.position()).clusterId !== clusterId) {
                throw new Error("the cluster was restored since the comparison");
            }
            const differences = readDifferences(file, ({ hasLease }) => !hasLease);
            for await (const batch of writeDifferences(etcd, differences, quotaBytes(view) ?? Infinity)) {
                result.written += batch.written;
                result.conflicts.push(...batch.conflicts);
            }
        });
        return result;
    } catch (error) {
        throw new Error(
            `stopped after ${result.written} of ${total} keys: ${(error as Error).message}\nTo continue, run the same command in this directory.`,
        );
    } finally {
        clearInterval(progress);
    }
}
