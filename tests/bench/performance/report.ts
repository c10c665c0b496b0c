// Collects the measurements of `npm run bench -- performance`, and formats them as a table.
import * as os from "os";

import { ETCD, KUBERNETES } from "../../../tools/toolchain/pins";

/** What is measured: this program, or a StatefulSet without scripts. */
export type Side = "ours" | "plain";

/** One quantity, with a value per round for each side that supports it. */
interface Figure extends Partial<Record<Side, number[]>> {
    what: string;
    unit: string;
}

export class Figures {
    private readonly all = new Map<string, Figure>();

    /** Prints the value at once, so that an interrupted run loses nothing. */
    note(what: string, unit: string, side: Side, value: number): void {
        const figure = this.all.get(what) ?? { what, unit };
        (figure[side] ??= []).push(value);
        this.all.set(what, figure);
        console.log(`      ${side}: ${what}: ${short(value)} ${unit}`);
    }

    /** Records how many seconds `work` takes. */
    async seconds(what: string, side: Side, work: () => Promise<unknown>): Promise<void> {
        const begun = performance.now();
        await work();
        this.note(what, "s", side, (performance.now() - begun) / 1000);
    }

    /** A Markdown table, under a line that names the versions and the hardware. */
    table(rounds: number): string[] {
        const cpus = os.cpus();
        return [
            `etcd ${ETCD}, Kubernetes ${KUBERNETES}, ${cpus.length} cores (${cpus[0]!.model.trim()}); ` +
                `median (minimum–maximum) of up to ${rounds} rounds`,
            "| measurement | unit | this program | plain | ratio |",
            "|---|---|---|---|---|",
            ...[...this.all.values()].map(row),
        ];
    }
}

function median(values: number[]): number {
    const order = [...values].sort((a, b) => a - b);
    const middle = order.length / 2;
    return order.length % 2 === 1 ? order[Math.floor(middle)]! : (order[middle - 1]! + order[middle]!) / 2;
}

const short = (value: number) => value.toFixed(value >= 100 ? 0 : value >= 1 ? 1 : 2);

/** The median, with the range if there are several values. */
const spread = (values: number[] = []) =>
    values.length < 2
        ? values.map(short).join("")
        : `${short(median(values))} (${short(Math.min(...values))}–${short(Math.max(...values))})`;

function row({ what, unit, ours, plain }: Figure): string {
    const ratio = ours && plain ? (median(ours) / median(plain)).toFixed(2) : "";
    return `| ${what} | ${unit} | ${spread(ours)} | ${spread(plain)} | ${ratio} |`;
}
