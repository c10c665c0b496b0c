/** `npm run status`: prints a cluster's status as text or JSON. */
import { ageOf, describeResults, notScheduled } from "./backup-results";
import { clusterStatus, type ClusterStatus } from "./cluster-status";
import { withConnection, type Connection, type StackChoice } from "./connection";
import { memberTable, readTable } from "./members";

/** Exits with 1 if no member can list the members. The rest of the status is printed anyway. */
export function status({ json, ...choice }: StackChoice & { json?: boolean }): Promise<number> {
    return withConnection(choice, (connection) => printStatus(connection, json));
}

async function printStatus(connection: Connection, json = false): Promise<number> {
    const { kubectl, upCommand } = connection;
    const cluster = await connection.cluster();
    const [table, rest] = await Promise.all([
        memberTable(kubectl, cluster).catch((error: Error) => error),
        clusterStatus(kubectl, cluster),
    ]);
    const failed = table instanceof Error;
    if (json) {
        const members = failed ? { problem: table.message } : readTable(table);
        process.stdout.write(`${JSON.stringify({ ...members, ...rest }, undefined, 2)}\n`);
    } else {
        const useColour = process.stdout.isTTY && !process.env.NO_COLOR;
        const shown = failed ? `${table.message}\n` : table;
        process.stdout.write(`${useColour ? coloured(shown) : shown}\n${describe(rest, upCommand).join("\n")}\n`);
    }
    return failed ? 1 : 0;
}

const GREEN = 32;
const YELLOW = 33;
const RED = 31;

/** Colours the last word of each row by its meaning. */
export function coloured(table: string): string {
    const colours: [RegExp, number][] = [
        [/\b(healthy)$/gm, GREEN],
        [/\b(learner)$/gm, YELLOW],
        [/\b(unhealthy|unreachable|NOSPACE|CORRUPT)$/gm, RED],
        [/^(alarm .*|no member .*)$/gm, RED],
    ];
    return colours.reduce((text, [pattern, colour]) => text.replace(pattern, `\x1b[${colour}m$1\x1b[0m`), table);
}

/** The lines below the member table. `upCommand` is the command that updates the stack. */
export function describe(status: ClusterStatus, upCommand: string, now = Date.now()): string[] {
    const { pods, quota, certificateEnds: expiry, nextBackup, nextDefragmentation } = status;
    const until = (date: Date) => `in ${ageOf((date.getTime() - now) / 1000)} (${date.toISOString().slice(0, 16)}Z)`;
    const outdated = `${pods.outdated} on an older revision; run ${upCommand} to see why`;
    const expired = `EXPIRED; run ${upCommand} if tls is generated. See docs/tls-and-secrets.md, 'Expired certificates'.`;
    return [
        `pods: ${pods.ready} of ${pods.wanted} Ready${pods.outdated > 0 ? `, ${outdated}` : ""}`,
        ...(quota ? [`database quota: ${(quota / 1e6).toFixed(0)} MB`] : []),
        ...(expiry ? [`certificate: ${expiry.getTime() > now ? `expires ${until(expiry)}` : expired}`] : []),
        describeResults(status.backups, now),
        ...(nextBackup ? [`next backup: ${until(nextBackup)}`] : []),
        ...(status.backups && !nextBackup ? [`next backup: ${notScheduled(upCommand)}`] : []),
        ...(nextDefragmentation ? [`next defragmentation: ${until(nextDefragmentation)}`] : []),
    ];
}
