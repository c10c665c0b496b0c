// Measures how Pulumi's run time grows with the number of clusters in one program.
import * as fs from "fs";
import * as path from "path";

import { EtcdStack } from "../../support/e2e/stack";
import type { Figures } from "./report";

const CHECKOUT = path.join(__dirname, "../../..");
/** Cluster counts to preview, and the smaller counts that one machine can run. */
const PREVIEWED = [1, 10, 50];
const RUN = [1, 10];

/** Writes a program with that many single-member clusters, and returns its directory. */
function programOf(count: number, namespace: string): string {
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "many-"));
    // Share the checkout's packages, so that the Pulumi SDK is loaded only once.
    fs.symlinkSync(path.join(CHECKOUT, "node_modules"), path.join(directory, "node_modules"));
    fs.writeFileSync(path.join(directory, "package.json"), JSON.stringify({ main: "index.js" }));
    const [project] = /^name: .*$/m.exec(fs.readFileSync(path.join(CHECKOUT, "Pulumi.yaml"), "utf8"))!;
    fs.writeFileSync(path.join(directory, "Pulumi.yaml"), `${project}\nruntime: nodejs\n`);
    fs.writeFileSync(
        path.join(directory, "index.js"),
        `require("tsx/cjs");
const { EtcdCluster } = require(${JSON.stringify(path.join(CHECKOUT, "components"))});
for (let i = 0; i < ${count}; i++) {
    const args = { name: "etcd-" + i, namespace: ${JSON.stringify(namespace)}, replicas: 1 };
    new EtcdCluster(args.name, { ...args, etcdFlags: { "bcrypt-cost": "4" } });
}
`,
    );
    return directory;
}

export async function measureMany(figures: Figures): Promise<void> {
    const clusters = (count: number) => `${count} cluster${count === 1 ? "" : "s"} of one member`;
    await EtcdStack.with({}, async (stack) => {
        for (const count of PREVIEWED) {
            stack.programIs(programOf(count, stack.namespace));
            await figures.seconds(`\`pulumi preview\` of ${clusters(count)}, all new`, "ours", () => stack.preview());
        }
        for (const count of RUN) {
            stack.programIs(programOf(count, stack.namespace));
            await figures.seconds(`\`pulumi up\` to ${clusters(count)}`, "ours", () => stack.upped());
            await figures.seconds(`\`pulumi up\` of ${clusters(count)}, nothing to do`, "ours", () => stack.upped());
        }
    });
}
