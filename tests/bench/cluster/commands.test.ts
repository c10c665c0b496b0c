// `npm run bench:commands` times the everyday Pulumi commands beside plain-program/, for docs/performance.md. It asserts no figure.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { resolve } from "../../../components/etcd-cluster/validation/options";
import { CHECKOUT } from "../../../tools/support/paths";
import { kubectl } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";
import { besideEtcd } from "../performance/figures";
import { Figures, type Side } from "../performance/report";

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 1);
const PREVIEWS = 3;

/** Writes the baseline's project, which shares the checkout's packages and compiler settings, and returns its directory. */
function plainProject(): string {
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "plain-"));
    fs.symlinkSync(path.join(CHECKOUT, "node_modules"), path.join(directory, "node_modules"));
    fs.copyFileSync(path.join(__dirname, "plain-program/index.ts"), path.join(directory, "index.ts"));
    for (const file of ["tsconfig.json", "tsconfig.pulumi.json"]) {
        fs.copyFileSync(path.join(CHECKOUT, file), path.join(directory, file));
    }
    fs.writeFileSync(path.join(directory, "package.json"), "{}");
    const runtime = { name: "nodejs", options: { tsconfig: "tsconfig.pulumi.json" } };
    fs.writeFileSync(path.join(directory, "Pulumi.yaml"), JSON.stringify({ name: "etcd", runtime }));
    return directory;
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

describe("the everyday commands", () => {
    const figures = new Figures();

    async function measure(side: Side, stack: EtcdStack, scale: typeof scaleOurs): Promise<void> {
        await figures.seconds("first `pulumi up`", side, () => stack.upped());
        for (let run = 0; run < PREVIEWS; run++) {
            await figures.seconds("`pulumi preview` without changes", side, async () => {
                const { ok, text } = await stack.preview("--expect-no-changes");
                assert.ok(ok, text);
            });
        }
        await stack.configure({ autoCompaction: "2h" });
        await figures.seconds("rolling change of three members", side, () => stack.upped());
        await figures.seconds("scaling from 3 to 5", side, () => scale(stack));
    }

    const sides = {
        // Empty flags undo the tests' cheap password hashing.
        ours: () =>
            EtcdStack.with({ etcdFlags: {} }, async (stack) => {
                await measure("ours", stack, scaleOurs);
                for (const share of await Promise.all([0, 1, 2].map((ordinal) => besideEtcd(stack, ordinal, 60)))) {
                    figures.note("idle CPU use of a member, excluding etcd", "%", "ours", share);
                }
                await kubectl("delete", "namespace", stack.namespace);
            }),
        plain: () =>
            EtcdStack.with({ image: resolve({}).image }, async (stack) => {
                stack.programIs(plainProject());
                await measure("plain", stack, scalePlain);
                await kubectl("delete", "namespace", stack.namespace);
            }),
    };

    it("are measured", async () => {
        for (let round = 0; round < ROUNDS; round++) {
            for (const side of round % 2 === 0 ? [sides.plain, sides.ours] : [sides.ours, sides.plain]) {
                await side();
            }
        }
    });

    after(() => figures.table(ROUNDS).forEach((line) => console.log(`    ${line}`)));
});
