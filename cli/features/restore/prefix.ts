/**
 * `restore --prefix`: brings some keys back to an earlier point while the cluster serves. The comparison is kept in a local file.
 * That file holds the values that are replaced, and lets an interrupted run continue without comparing again. Given as the target,
 * it undoes that run.
 */
import { createHash } from "crypto";
import * as fs from "fs";
import { Readable } from "stream";

import { estimateGrowth, USABLE_QUOTA, type Applied } from "../../../archiver/contract";
import { recordedClusterId, describePoint, query, resolvePoint } from "../../backups/archiver";
import { base64, shown } from "../../backups/key-text";
import type { Cluster } from "../../cluster/cluster";
import { byQuorum, cannotSee } from "../../cluster/evidence";
import { largestDbSize, quotaBytes, readView, type View } from "../../cluster/view";
import { removingAfterwards } from "../../support/local-file";
import { EXIT, Refusal } from "../../terminal/errors";
import { print, quoted, log, formatSize } from "../../terminal/output";
import { carryOut, type Plan, type SafetyOptions } from "../../terminal/plan";
import { readDifferences, readUndoFile, saveDifferences } from "./prefix-file";

const SHOWN_KEYS = 20;
const ACTIONS = ["add", "change", "delete", "skip"] as const;

type Changes = Record<(typeof ACTIONS)[number], string[]>;

export async function restorePrefix(
    cluster: Cluster,
    options: SafetyOptions,
    prefix: string,
    target: string,
): Promise<number> {
    const view = await readView(cluster);
    const down = "--prefix writes into a serving cluster, and this one has no quorum.";
    const problem = byQuorum(view, { serving: undefined, down, unknown: cannotSee(view) });
    if (problem) {
        throw new Refusal(`${problem} Next: ${cluster.command("doctor")}`);
    }
    const id = createHash("sha256")
        .update(JSON.stringify([recordedClusterId(view), prefix, target]))
        .digest("hex");
    const unfinished = `${cluster.name}-unfinished-${id.slice(0, 8)}.jsonl`;
    const resumes = fs.existsSync(unfinished);
    const file = resumes ? unfinished : `${unfinished}.part`;
    return removingAfterwards(`${unfinished}.part`, async () => {
        const { source, heading } = resumes
            ? {
                  source: file,
                  heading: `This continues the interrupted restore in ${file}. To compare again instead, move that file away.`,
              }
            : await saveComparison(view, target, prefix, file);
        const { plan, growth } = await readPlan(file);
        const total = plan.add.length + plan.change.length + plan.delete.length;
        const lines = [heading, ...describe(plan)];
        const unwritten = { ...plan, written: 0, conflicts: [] };
        if (total === 0) {
            const cause = plan.skip.length > 0 ? "" : `: the keys are as they were, or none starts with ${prefix}`;
            log([...lines, `There is nothing to write${cause}.`].join("\n"));
            print(options, unwritten, "No key was written.");
            return EXIT.ok;
        }
        // An interrupted run may have written most of the keys. The archiver checks each batch too.
        refuseIfTooLarge(view, resumes ? 0 : growth);
        const warning =
            "It is not atomic: clients see the keys change in batches. A key that changed since the comparison is left alone.";
        const apply = async () => {
            fs.renameSync(file, unfinished);
            const { written, conflicts } = await write(view, unfinished, total);
            const saved = `${cluster.name}-replaced-${new Date().toISOString().replace(/[-:.]/g, "")}.jsonl`;
            const untouched = new Set(conflicts);
            await saveDifferences(
                readDifferences(unfinished, ({ key, hasLease }) => !hasLease && !untouched.has(key)),
                saved,
            );
            fs.rmSync(unfinished);
            const text = [
                `${written} of ${total} keys are restored. The replaced values are in ${saved}.`,
                `To undo this: ${cluster.command(`restore --prefix ${quoted(prefix)} ${saved}`)}`,
                ...conflicts.map((key) => `  changed since the comparison, and left alone: ${shown(key)}`),
            ];
            const code = conflicts.length > 0 ? EXIT.unhealthy : EXIT.ok;
            return { value: { ...plan, written, conflicts, saved }, text: text.join("\n"), code };
        };
        const steps = [{ action: "restore" as const, source, clusterId: recordedClusterId(view) }];
        const restoration: Plan = { text: [...lines, warning], steps, risks: ["data-loss"] };
        return carryOut(cluster, options, restoration, apply, unwritten);
    });
}

async function saveComparison(
    view: View,
    target: string,
    prefix: string,
    file: string,
): Promise<Record<"source" | "heading", string>> {
    if (!target.startsWith("archive:")) {
        await saveDifferences(readUndoFile(target, prefix), file);
        return {
            source: target,
            heading: `This undoes the restore in ${target}, for the keys that start with ${prefix}:`,
        };
    }
    const point = await resolvePoint(view, target);
    await saveDifferences(query(view, "compare", [point.name, base64(prefix)]), file);
    return {
        source: point.name,
        heading: `This brings all keys that start with ${prefix} back to ${describePoint(point)}:`,
    };
}

async function readPlan(file: string): Promise<{ plan: Changes; growth: number }> {
    const plan: Changes = { add: [], change: [], delete: [], skip: [] };
    let growth = 0;
    for await (const difference of readDifferences(file)) {
        const { key, past, current, hasLease } = difference;
        plan[hasLease ? "skip" : current === undefined ? "add" : past === undefined ? "delete" : "change"].push(key);
        growth += hasLease ? 0 : estimateGrowth(difference);
    }
    return { plan, growth };
}

/** Refuses if the keys may fill the database. Free pages do not count as space, because a large value may fit into none of them. */
export function refuseIfTooLarge(view: View, growth: number): void {
    const size = largestDbSize(view);
    const quota = quotaBytes(view) ?? Infinity;
    if (size + growth > USABLE_QUOTA * quota) {
        throw new Refusal(
            `the keys need up to ${formatSize(growth)}, and the database has ${formatSize(size)} of its quota of ${formatSize(quota)}. A full database would stop every writer. Free space with ${view.cluster.command("reclaim")}, raise quotaBackendBytes, or choose a longer prefix.`,
        );
    }
}

const describe = (plan: Changes): string[] =>
    ACTIONS.filter((action) => plan[action].length > 0).flatMap((action) => {
        const keys = plan[action];
        const reason = action === "skip" ? " with a lease, because a lock must not come back" : "";
        return [
            `  ${action} ${keys.length} ${keys.length === 1 ? "key" : "keys"}${reason}`,
            ...keys.slice(0, SHOWN_KEYS).map((key) => `    ${shown(key)}`),
            ...(keys.length > SHOWN_KEYS ? [`    and ${keys.length - SHOWN_KEYS} more, which -o json lists`] : []),
        ];
    });

async function write(view: View, file: string, total: number): Promise<Applied> {
    async function* requests(): AsyncGenerator<string> {
        for await (const difference of readDifferences(file, ({ hasLease }) => !hasLease)) {
            const current = difference.modRevision === undefined ? difference.current : undefined;
            yield `${JSON.stringify({ ...difference, current })}\n`;
        }
    }
    const result: Applied = { written: 0, conflicts: [] };
    const progress = setInterval(() => log(`  ${result.written} of ${total} keys`), 5000);
    try {
        for await (const { written, conflicts } of query(
            view,
            "apply",
            [recordedClusterId(view), String(quotaBytes(view) ?? Infinity)],
            Readable.from(requests()),
        )) {
            result.written += written;
            result.conflicts.push(...conflicts);
        }
        // The input can be cut short too.
        if (result.written + result.conflicts.length !== total) {
            throw new Error("the connection ended early");
        }
        return result;
    } catch (error) {
        throw new Error(
            `stopped after ${result.written} of ${total} keys: ${(error as Error).message}\nTo continue, run the same command in this directory.`,
        );
    } finally {
        clearInterval(progress);
    }
}
