/** Runs one sequence, from bootstrap to verdict. */
import { actionOf } from "./actions";
import { copyDisks } from "./actions-disks";
import { REPAIR } from "./generate";
import { REMEDIABLE } from "./manual-states";
import { heal, remediationReason, readAll } from "./heal";
import { findViolations } from "./oracle";
import type { Violation } from "./violation";
import type { Sequence } from "./sequence";
import { remediate } from "./remediation";
import { World } from "./world";
import { now, sleep } from "./pace";

/** The rule name that is reported for an aborted run. */
export const BROKE_OFF = "broke off";
/** Milliseconds after which no further action begins. */
const LONGEST = 300_000;
/** Milliseconds between two reads of the cluster state. */
const POLL_MS = 2_000;

export interface Outcome {
    violations: Violation[];
    /** Why the cluster needs manual remediation, if that is by design. */
    excused?: string;
    /** Measured by the clock in pace.ts. */
    seconds: number;
    acknowledged: number;
    /** How many steps ran. A violation or the time limit ends a sequence early. */
    steps: number;
    /** Details for debugging a failure. */
    report: string;
}

/**
 * `scripts` is a directory of scripts to run instead of those under test. An aborted run counts as a failure, because
 * the harness must survive any sequence.
 */
export async function run(sequence: Sequence, scripts?: string): Promise<Outcome> {
    const began = now();
    try {
        return await runOn(await World.make(sequence.size, scripts), sequence, began);
    } catch (error) {
        const { message, stack } = error as Error;
        const violations = [{ rule: BROKE_OFF, what: message.split("\n")[0]! }];
        return { violations, seconds: (now() - began) / 1000, acknowledged: 0, steps: 0, report: stack ?? message };
    }
}

async function runOn(world: World, sequence: Sequence, began: number): Promise<Outcome> {
    const lines: string[] = [];
    let steps = 0;
    const say = (line: string) => void lines.push(`${((now() - began) / 1000).toFixed(1)} ${line}`);
    try {
        await begin(world);
        say("all Ready");
        for (const { action, args, pause } of sequence.steps) {
            if (now() - began > LONGEST) {
                say("time limit reached; skipping the remaining steps");
                break;
            }
            say(`${action} ${JSON.stringify(args)}`);
            steps++;
            await actionOf(action)
                .run(world, args)
                .catch((error: Error) => say(`  it failed: ${error.message.split("\n")[0]}`));
            await world.recordClusterState();
            const found = action === REPAIR ? await checked(world) : [];
            if (found.length > 0) {
                return { ...(await outcomeOf(world, found, began, lines)), steps };
            }
            await rest(world, pause);
        }
        say("healing");
        const healed = await heal(world);
        say(`healed: ${healed.trouble.join("; ") || "healthy"}`);
        const excused = healed.trouble.length > 0 ? remediationReason(world) : undefined;
        let last = healed;
        if (excused && REMEDIABLE.includes(excused)) {
            say("applying the manual remediation");
            last = (await remediate(world)) ?? healed;
            say(`after the remediation: ${last.trouble.join("; ") || "healthy"}`);
        }
        const isHealthy = last.trouble.length === 0;
        const violations = findViolations(world.history, isHealthy ? last.found : undefined);
        if (!isHealthy && !excused) {
            violations.unshift({ rule: "unhealthy", what: last.trouble.join("; ") });
        } else if (!isHealthy && last !== healed) {
            violations.unshift({ rule: "remediation failed", what: last.trouble.join("; ") });
        }
        const { statuses } = last;
        return { ...(await outcomeOf(world, violations, began, lines, statuses)), steps, excused };
    } finally {
        await world.end();
    }
}

/** Pauses and keeps polling the cluster state, because the checker needs to know when a request was refused. */
async function rest(world: World, seconds: number): Promise<void> {
    const end = now() + seconds * 1000;
    for (let left = end - now(); left > 0; left = end - now()) {
        await sleep(Math.min(left, POLL_MS));
        await world.recordClusterState();
    }
}

/** Checks the invariants in mid-sequence. The keys can be read only while all pods are Ready. */
async function checked(world: World): Promise<Violation[]> {
    return findViolations(world.history, (await world.allReady()) ? await readAll(world) : undefined);
}

async function outcomeOf(
    world: World,
    violations: Violation[],
    began: number,
    lines: string[],
    statuses: string[] = [],
): Promise<Omit<Outcome, "steps">> {
    const report = violations.length > 0 ? await describe(world, lines, statuses) : lines.join("\n");
    return {
        violations,
        seconds: (now() - began) / 1000,
        acknowledged: world.history.acks.length,
        report,
    };
}

/** Waits for a healthy cluster with some writes, then takes a snapshot and copies every disk. */
async function begin(world: World): Promise<void> {
    if (!(await world.settle(90))) {
        throw new Error(`the cluster did not come up\n${world.cluster.report()}`);
    }
    const { history } = world;
    while (history.acks.length < 3 || history.lists.length === 0) {
        await sleep(100);
    }
    await world.takeSnapshot();
    await copyDisks(world, world.ordinals);
    await world.recordClusterState();
}

async function describe(world: World, lines: string[], statuses: string[]): Promise<string> {
    const clusterState = await world.objects.clusterState().catch(() => ({}));
    const { lists, quarantines, gone, rolledBack, spans } = world.history;
    const seen = new Map(lists.map((list) => [list.pod, list]));
    const listed = [...seen.values()].map(
        ({ pod, cluster, members }) =>
            `list of pod ${pod} in ${cluster}: ${members.map(({ id, ordinal, learner }) => `${ordinal}=${id}${learner ? " learner" : ""}`).join(", ")}`,
    );
    return [
        ...lines,
        ...statuses,
        `cluster state: ${JSON.stringify(clusterState)}`,
        ...listed,
        `quarantined: ${JSON.stringify(quarantines)}`,
        `gone: ${JSON.stringify(gone)}; rolled back: ${JSON.stringify(rolledBack)}; spans: ${JSON.stringify(spans)}`,
        world.cluster.report(),
    ].join("\n");
}
