// `npm run bench -- commands` times the everyday Pulumi commands beside plain-program/, for docs/performance.md. It asserts no figure.
import * as fs from "fs";
import * as path from "path";

import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { exits } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { createOwnStack, installedProject } from "../../support/e2e/own-project";
import type { EtcdStack } from "../../support/e2e/stack";
import { watchGap } from "../../support/e2e/write-gap";
import { waitFor } from "../../support/shell/wait";
import { besideEtcd } from "../performance/figures";
import { Figures, type Side } from "../performance/report";

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 1);
const PREVIEWS = 9;
const UPDATES = 3;
const VARIANTS = ["", ", with `stableAddresses`"];

/** Both sides run in a project of `etcd-cluster init`, so they have the same packages and compiler settings. */
async function createStack(side: Side, settings: object = {}): Promise<EtcdStack> {
    const stack = await createOwnStack();
    await stack.configureAll({ "kubernetes:context": "local", namespace: stack.namespace, ...settings });
    if (side === "plain") {
        fs.copyFileSync(path.join(__dirname, "plain-program/index.ts"), path.join(stack.project!, "index.ts"));
        await stack.configure({ image: String(resolve({}).images.etcd) });
    }
    return stack;
}

/** Without scripts, the user adds one member at a time. etcd refuses that until all members have been connected for a while. */
async function scalePlain(stack: EtcdStack): Promise<void> {
    const etcdctl = ["exec", "plain-0", "--", "etcdctl", "--endpoints=https://127.0.0.1:2379", "--cacert=/tls/ca.crt"];
    for (const ordinal of [3, 4]) {
        const url = `https://plain-${ordinal}.plain.${stack.namespace}.svc.cluster.local:2380`;
        await waitFor("member add", () =>
            stack.kubectl(...etcdctl, "member", "add", `plain-${ordinal}`, `--peer-urls=${url}`),
        );
        await stack.configure({ replicas: ordinal + 1 });
        await stack.upped();
    }
}

async function scaleOurs(stack: EtcdStack): Promise<void> {
    await stack.configure({ replicas: 5 });
    await stack.upped();
}

async function timeCommand(stack: EtcdStack, line: string): Promise<number> {
    const begun = performance.now();
    await exits(0, stack, line);
    return (performance.now() - begun) / 1000;
}

const timePreview = (stack: EtcdStack) => timeCommand(stack, "pulumi preview --expect-no-changes");
const timeUpdate = (stack: EtcdStack) => timeCommand(stack, "pulumi up --yes --expect-no-changes");

/** The seconds of an update, with its preview, to that many clients. */
async function timeClients(stack: EtcdStack, count: number): Promise<number> {
    const entries = Array.from({ length: count }, (_, n) => [`app${n}`, { access: [{ prefix: `/app${n}/` }] }]);
    await stack.configureAll({ clients: Object.fromEntries(entries) });
    return timeCommand(stack, "pulumi up --yes");
}

/** The longest write gap during `work`, for a client of the output `endpoints`. */
async function gapDuring(stack: EtcdStack, work: (view: EtcdView) => Promise<unknown>): Promise<number> {
    const view = await EtcdView.of(stack);
    const stop = watchGap(view.endpoints, view.password);
    await work(view);
    return stop();
}

describe("the everyday commands", () => {
    const figures = new Figures();

    /** Notes the baseline's figures under each of these variants. */
    async function measure(side: Side, variants: string[], stack: EtcdStack, scale: typeof scaleOurs): Promise<void> {
        const timed = async (what: string, work: () => Promise<unknown>) => {
            const begun = performance.now();
            await work();
            variants.forEach((each) => figures.note(what + each, "s", side, (performance.now() - begun) / 1000));
        };
        await timed("first `pulumi up`", () => stack.upped());
        await stack.configure({ autoCompaction: "2h" });
        await timed("rolling change of three members", () => stack.upped());
        await timed("scaling from 3 to 5", () => scale(stack));
    }

    const ours = (variant: string) => async () => {
        const stack = await createStack("ours", { stableAddresses: variant !== "" });
        await measure("ours", [variant], stack, scaleOurs);
        await stack.configure({ replicas: 3 });
        await stack.upped();
        for (const share of await Promise.all([0, 1, 2].map((ordinal) => besideEtcd(stack, ordinal, 120)))) {
            figures.note("idle CPU use of a member, excluding etcd", "%", "ours", share);
        }
        await stack.configure({ autoCompaction: "3h" });
        figures.note(
            `write gap in a rolling change${variant}`,
            "s",
            "ours",
            await gapDuring(stack, () => stack.upped()),
        );
        const gap = await gapDuring(stack, async (view) => {
            await stack.kubectl("delete", "pod", "--selector=app=etcd");
            await view.settled(3);
        });
        figures.note(`write gap when all pods are deleted${variant}`, "s", "ours", gap);
        await kubectl("delete", "namespace", stack.namespace);
    };

    const plain = async () => {
        const stack = await createStack("plain");
        await measure("plain", VARIANTS, stack, scalePlain);
        await kubectl("delete", "namespace", stack.namespace);
    };

    // The programs take turns, so that the machine's noise reaches all.
    it("are measured for a preview", async () => {
        const stacks = { plain: await createStack("plain"), ours: await createStack("ours") };
        await stacks.plain.upped();
        await stacks.ours.upped();
        for (let run = 0; run < UPDATES; run++) {
            for (const side of ["plain", "ours"] as const) {
                figures.note("`pulumi up` without changes", "s", side, await timeUpdate(stacks[side]));
            }
        }
        await exits(0, stacks.ours, "pulumi stack export --show-secrets --file exported.json");
        const programs = {
            "`pulumi preview` without changes": path.join(installedProject(), "index.ts"),
            "the same resources, replayed from the state": path.join(__dirname, "replay-program/index.ts"),
        };
        for (let run = 0; run < PREVIEWS; run++) {
            const baseline = await timePreview(stacks.plain);
            for (const [what, program] of Object.entries(programs)) {
                fs.copyFileSync(program, path.join(stacks.ours.project!, "index.ts"));
                figures.note(what, "s", "ours", await timePreview(stacks.ours));
                figures.note(what, "s", "plain", baseline);
            }
        }
        await kubectl("delete", "namespace", stacks.plain.namespace, stacks.ours.namespace);
    });

    // The smaller update takes the baseline's place.
    it("are measured for clients", async () => {
        const stacks = [await createStack("ours"), await createStack("ours"), await createStack("ours")];
        const [few, many, one] = stacks as [EtcdStack, EtcdStack, EtcdStack];
        for (const stack of stacks) {
            await stack.configure({ replicas: 1 });
            await stack.upped();
        }
        figures.note("adding 100 clients, beside adding 10", "s", "plain", await timeClients(few, 10));
        figures.note("adding 100 clients, beside adding 10", "s", "ours", await timeClients(many, 100));
        figures.note("adding one to 100, beside adding one to none", "s", "plain", await timeClients(one, 1));
        figures.note("adding one to 100, beside adding one to none", "s", "ours", await timeClients(many, 101));
        await kubectl("delete", "namespace", ...stacks.map(({ namespace }) => namespace));
    });

    it("are measured for updates", async () => {
        const sides = [plain, ...VARIANTS.map(ours)];
        for (let round = 0; round < ROUNDS; round++, sides.reverse()) {
            for (const side of sides) {
                await side();
            }
        }
    });

    after(() => figures.table(ROUNDS).forEach((line) => console.log(`    ${line}`)));
});
