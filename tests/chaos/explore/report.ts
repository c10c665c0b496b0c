/** docs/exploration.md: what was run, how often each action came, and what was found. */
import * as os from "os";

import { ETCD, KUBERNETES } from "../../../tools/toolchain/pins";
import { ACTIONS } from "./actions";
import { FOUND, RUN_AGAIN } from "./found";
import type { Kept, Row, TakenBack } from "./rows";

const HEAD = `# Exploration

Random sequences of faults and wishes against the shipped scripts, with real etcd and a real API server; kubelets and controllers are
played. Made by \`npm run test:explore -- --seed N --minutes M\`; \`npm test\` runs one. A seed makes a sequence of twelve
actions or more; clients write through every pod all the while. The scripts' clock is three times as quick as the machine's. In the
end everything is undone that somebody would undo, and then

* no acknowledged write is lost, unless the sequence itself asked for a lossy recovery or took the disks of a quorum, and then only
  what that may lose;
* no two clusters of this name acknowledge, neither under two IDs nor with two histories under one; but the life that a recovery has
  overtaken may for half a minute after it reaches the API server: the time for objections is a fifth of the usual one here. It
  has the same time when it starts anew, and nothing but the marker tells of the recovery;
* all pods are Ready in time, without a person; their lists are the same, of exactly the wanted members, all of them voters; and a
  write through each is seen through all. But where a person must act by design: a quorum's disks are gone or were put back to an
  earlier state, a volume holds data of another cluster, or members are held for a recovery that only an edited marker knew of. Then the
  way out that the pods print is taken, and must end well. So it is where the password was rotated twice before etcd had the first one, and
  where the member that stays of two is killed in the second in which the other leaves ([a limit of etcd](operations.md#scale)), or all that
  stay of more, beside a lost disk;
* nobody entered the member list with a disk that cannot be written, no wanted member that has its data was taken out, no data was set
  aside unless another member's list was without it or its volume had been put back, and no recovery was carried out that nobody had
  asked for. A snapshot that is left in the config may form a cluster where no disk has data.

\`npm run test:explore -- --seed N --count 1\` runs a sequence again; one that fails is made shorter first.
`;

function machine(): string {
    const cpus = os.cpus();
    return `etcd ${ETCD}, the API server of Kubernetes ${KUBERNETES}; ${cpus.length} cores, Linux ${os.release()}.`;
}

const ABOUT_REVERTED =
    "Each mending of a fault was taken back alone ([`reverted.ts`](../tests/explore/reverted.ts)), and the sequence of that fault in\n" +
    "[`known.txt`](../tests/explore/known.txt) run again: `npm run test:explore -- --reverted all`, or the number of one.";

const sum = (rows: Row[], count: (row: Row) => number) => rows.reduce((total, row) => total + count(row), 0);
const isFailed = ({ violations }: Row) => violations.length > 0;

/** `scripts`: those that are shipped now. What ran on others is told in a line each. */
export function render({ sequences: rows, reverted }: Kept, scripts: string): string {
    const now = rows.filter((row) => row.scripts === scripts);
    const failed = now.filter(isFailed);
    const uses = ACTIONS.map(({ name }) => {
        const count = (row: Row) => row.actions.filter((action) => action === name).length;
        return `| ${name} | ${sum(now, count)} | ${now.filter((row) => count(row) > 0).length} |`;
    });
    const excuses = [...new Set(now.flatMap(({ excused }) => excused ?? []))].sort();
    const excusedBy = (why: string) => now.filter(({ excused }) => excused === why).length;
    return [
        HEAD,
        machine(),
        "",
        "| scripts | made and judged by | seeds | sequences | failed | actions | acknowledged writes | seconds |",
        "|---|---|---|---|---|---|---|---|",
        ...groupsOf(rows).map((group) => line(group, scripts)),
        "",
        ...(now.length > 0
            ? [
                  "What follows is about the scripts of now.",
                  "",
                  "| action | times | in sequences |",
                  "|---|---|---|",
                  ...uses,
              ]
            : ["No sequence has run on the scripts of now yet."]),
        "",
        ...(excuses.length > 0 ? ["Sequences that ended where a person must act:", ""] : []),
        ...excuses.map((why) => `* ${why}: ${excusedBy(why)}`),
        ...(excuses.length > 0 ? [""] : []),
        ...failed.flatMap(failure),
        ...(reverted.length > 0 ? ["## Whether the judge sees it", "", ABOUT_REVERTED, ""] : []),
        ...(reverted.length > 0
            ? ["| fault | what the scripts do again | what the judge says | by |", "|---|---|---|---|"]
            : []),
        ...reverted.map(takenBack),
        ...(reverted.length > 0 ? [""] : []),
        ...(FOUND.length > 0 ? ["## What it found", "", RUN_AGAIN, "", ...FOUND.flatMap(finding)] : []),
    ]
        .join("\n")
        .replace(/\n*$/, "\n");
}

/** Rows of the same scripts and the same checkout. */
function groupsOf(rows: Row[]): Row[][] {
    const groups = new Map<string, Row[]>();
    for (const row of rows) {
        const key = `${row.scripts} ${row.commit}`;
        groups.set(key, [...(groups.get(key) ?? []), row]);
    }
    return [...groups.values()];
}

function line(rows: Row[], scripts: string): string {
    const [first] = rows;
    const cells = [
        first!.scripts === scripts ? `${scripts}, those of now` : first!.scripts,
        first!.commit,
        rangesOf(rows.map(({ seed }) => seed)),
        rows.length,
        rows.filter(isFailed).length,
        sum(rows, ({ actions }) => actions.length),
        sum(rows, ({ acknowledged }) => acknowledged),
        sum(rows, ({ seconds }) => seconds),
    ];
    return `| ${cells.join(" | ")} |`;
}

function takenBack({ fault, again, violations, commit }: TakenBack): string {
    const rules = [...new Set(violations.map(({ rule }) => rule))].join(", ");
    return `| ${fault} | ${again} | ${rules || "nothing"} | ${commit} |`;
}

function failure({ seed, violations, shortest }: Row): string[] {
    const what = violations.map(({ rule, what }) => `${rule}: ${what}`).join("; ");
    return [`Seed ${seed} failed: ${what}`, "", ...(shortest ? ["```", shortest, "```", ""] : [])];
}

function finding({ fault, rule, sequence, on, mended, seeds }: (typeof FOUND)[number]): string[] {
    const chance = seeds ? ` The generator met it there by itself, with seeds ${seeds.join(", ")}.` : "";
    return [`${fault}. Found on ${on}, by the rule "${rule}".${chance} ${mended}.`, "", "```", sequence, "```", ""];
}

/** "1-20, 25". */
export function rangesOf(numbers: number[]): string {
    const ranges: [number, number][] = [];
    for (const number of [...numbers].sort((a, b) => a - b)) {
        const last = ranges.at(-1);
        if (last && number <= last[1] + 1) {
            last[1] = number;
        } else {
            ranges.push([number, number]);
        }
    }
    return ranges.map(([from, to]) => (from === to ? String(from) : `${from}-${to}`)).join(", ");
}
