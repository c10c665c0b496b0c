// docs/performance.md, from what was measured.
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { commit } from "../../../tools/support/commit";
import { ADOPTED_ETCD, ETCD, KUBERNETES } from "../../../tools/toolchain/pins";

const DOCS = path.join(__dirname, "../../../docs");

/** Who is measured: this program, plain etcd in its place, processes without Kubernetes, and a StatefulSet as people wrote it by hand. */
export type Side = "ours" | "plain" | "bare" | "byHand";

/** One thing that was measured, round by round, of whoever can do it. */
export interface Figure extends Partial<Record<Side, number[]>> {
    what: string;
    unit: string;
}

export class Figures {
    private readonly all = new Map<string, Figure>();

    note(what: string, unit: string, side: Side, value: number): void {
        const figure = this.all.get(what) ?? { what, unit };
        (figure[side] ??= []).push(value);
        this.all.set(what, figure);
        console.log(`      ${side}: ${what}: ${short(value)} ${unit}`);
    }

    /** Notes how many seconds that takes. */
    async seconds(what: string, side: Side, work: () => Promise<unknown>): Promise<void> {
        const begun = performance.now();
        await work();
        this.note(what, "s", side, (performance.now() - begun) / 1000);
    }

    /** Writes the page, and the figures of each round beside it. */
    write(rounds: number): void {
        const figures = [...this.all.values()];
        fs.writeFileSync(path.join(DOCS, "performance.md"), text(figures, rounds));
        fs.writeFileSync(path.join(DOCS, "performance.json"), `${JSON.stringify(figures, undefined, 4)}\n`);
    }
}

const sorted = (values: number[]) => [...values].sort((a, b) => a - b);

export function median(values: number[]): number {
    const order = sorted(values);
    const middle = order.length / 2;
    return order.length % 2 === 1 ? order[Math.floor(middle)]! : (order[middle - 1]! + order[middle]!) / 2;
}

const short = (value: number) => value.toFixed(value >= 100 ? 0 : value >= 1 ? 1 : 2);
/** The median, and the least and the largest where there is more than one. */
const spread = (values: number[] = []) =>
    values.length < 2
        ? values.map(short).join("")
        : `${short(median(values))} (${short(Math.min(...values))}–${short(Math.max(...values))})`;

export function row({ what, unit, ours, plain, bare, byHand }: Figure): string {
    const ratio = ours && plain ? (median(ours) / median(plain)).toFixed(2) : "";
    return `| ${what} | ${unit} | ${spread(ours)} | ${spread(plain)} | ${ratio} | ${spread(bare)} | ${spread(byHand)} |`;
}

const text = (figures: Figure[], rounds: number) => `# What the program costs

Beside each other: a cluster of this program, and the same etcd with the same flags, certificates, password, images and volumes in a StatefulSet without any script ("plain"). They took turns on
three nodes of one machine, ${rounds} rounds each, every second one in the reverse order. A figure is the median, with the least and the largest in brackets. Nodes, clients and load generator shared ${os.cpus().length} processors, so
that the ratios say more than the figures. One client asks the leader, 64 are spread over all members. Where the brackets of two figures overlap, their ratio says little. "Bare" are three processes of etcd in the nodes' own networks, without Kubernetes, TLS and password. "By hand" is a StatefulSet as people wrote it for etcd ${ADOPTED_ETCD}, without probes, password and TLS, measured once.

Made by \`npm run bench\` on ${new Date().toISOString().slice(0, 10)}, ${commit()}: etcd ${ETCD}, Kubernetes ${KUBERNETES}, ${os.cpus()[0]!.model.trim()}.

| what | unit | here | plain | ratio | bare | by hand |
|---|---|---|---|---|---|---|
${figures.map(row).join("\n")}

![ratios](performance.svg)

Plain etcd has no guard to wait for: it does not ask whether other disks hold data before it forms a cluster, nor does it set a password. Its member that lost a disk never comes back, so
only the start of its next pod can be compared.
Rows without a plain figure are what it cannot do by itself.

With 64 clients every processor is busy, so what probes and scripts of all three members take is missing from etcd. Members on nodes of their own share less.

The picture: \`npm ci --prefix tools/codegen/picture && node tools/codegen/picture/ratios.mjs docs/performance.json docs/performance.svg\`
`;
