// `npm run bench -- growth` times each feature with a small input and a ten times larger one. It asserts no figure.
import * as fs from "fs";
import * as path from "path";
import { randomBytes, randomUUID } from "crypto";

import { formatStamp } from "../../../backup-restore/contract";
import { Bucket } from "../../support/bucket";
import { cli, cliOk, exits } from "../../support/e2e/cli";
import { seed } from "../../support/e2e/data";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { createOwnStack } from "../../support/e2e/own-project";
import type { EtcdStack } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";
import { base64, call, login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const REPORT_MEMORY = `process.on("exit", () => console.error("peak", process.resourceUsage().maxRSS))`;
/** The most operations that etcd accepts in a transaction. */
const BATCH = 128;
const PAUSED = 4;

/** The seconds, and the command's peak memory in MB, for each feature and input. */
const results = new Map<string, { seconds: number; megabytes?: number }[]>();

async function time(what: string, stack: EtcdStack, line: string, status = 0): Promise<void> {
    const began = performance.now();
    const peak = /^peak (\d+)$/m.exec(await exits(status, stack, line))?.[1];
    const result = { seconds: (performance.now() - began) / 1000, megabytes: peak ? Number(peak) / 1000 : undefined };
    results.set(what, [...(results.get(what) ?? []), result]);
    console.log(`      ${what}: ${result.seconds.toFixed(1)} s`);
}

async function timeCommands(input: string, stack: EtcdStack, commands: string[], status = 0): Promise<void> {
    const command = `node --import 'data:text/javascript,${REPORT_MEMORY}' node_modules/.bin/etcd-cluster`;
    for (const words of commands) {
        const place = /^(rotate|migrate) /.test(words) ? "--stack test" : `-n ${stack.namespace}`;
        await time(
            `${input}: ${words.replace(/ --(yes|overwrite|size).*/, "")}`,
            stack,
            `${command} ${place} ${words}`,
            status,
        );
    }
}

async function timeUpdate(what: string, stack: EtcdStack, settings: object): Promise<void> {
    await stack.configureAll({ ...settings });
    await time(what, stack, "pulumi up --yes");
}

/** Runs `work` on a stack in a project of `etcd-cluster init`, with a store. */
const withStack = (settings: object, work: (stack: EtcdStack, bucket: Bucket) => Promise<void>) =>
    Bucket.with(async (bucket) => {
        const stack = await createOwnStack();
        const backup = { ...bucket.backup, retention: "bucket" };
        await stack.configureAll({ "kubernetes:context": "local", namespace: stack.namespace, backup, ...settings });
        await bucket.giveKeysTo(stack.namespace);
        await stack.upped();
        await work(stack, bucket).finally(() => kubectl("delete", "namespace", stack.namespace));
    });

async function writeKeys({ endpoint, password }: EtcdView, count: number): Promise<void> {
    const token = await login(endpoint, password);
    for (let first = 0; first < count; first += BATCH) {
        const success = Array.from({ length: BATCH }, (_, index) => {
            const key = base64(`/keys/${index % 7}/${first + index}`);
            return { request_put: { key, value: randomBytes(100).toString("base64") } };
        });
        await call(endpoint, "kv/txn", { success }, token, 60_000);
    }
}

async function addData(stack: EtcdStack, factor: number): Promise<void> {
    const view = await EtcdView.of(stack);
    await writeKeys(view, 30_000 * factor);
    await seed(view, 20 * factor, 30_000 * factor);
}

const declareClients = (count: number) =>
    Object.fromEntries(Array.from({ length: count }, (_, n) => [`app${n}`, { access: [{ prefix: `/${n}/` }] }]));

/** Adds that many copies of the cluster's newest backup to the store, with earlier times. */
async function copyBackup(stack: EtcdStack, bucket: Bucket, count: number): Promise<void> {
    const { proven } = JSON.parse(await stack.kubectl("get", "configmap", `${stack.name}-backup`, "-o", "json")).data;
    const [, remote, stem, extension] = /^(.*)\/([^.]*)(.*)$/.exec(proven)!;
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "copies-"));
    await bucket.rclone("copy", `--include=${stem}.*`, remote!, directory);
    const manifest = fs.readFileSync(path.join(directory, `${stem}.json`), "utf8");
    for (let hours = 1; hours <= count; hours++) {
        const name = `${formatStamp(Date.now() - hours * 3_600_000)}-${stem!.split("-")[1]}-${randomUUID()}`;
        fs.linkSync(path.join(directory, stem! + extension!), path.join(directory, name + extension!));
        fs.writeFileSync(path.join(directory, `${name}.json`), manifest.replace(stem!, name));
    }
    await bucket.rclone("copy", "--ignore-existing", directory, remote!);
}

describe("the time of each feature", () => {
    const DATA_COMMANDS = [
        "status",
        "doctor",
        "usage",
        "history /keys/3/3",
        "snapshot save saved.db --overwrite",
        "backup now",
        "restore --prefix /keys/3/ backup:latest --dry-run",
        "reclaim --yes",
        "member replace 2 --yes",
        "restore backup:latest --yes",
    ];

    it("is measured for keys and values", () =>
        withStack({ storageSize: "3Gi" }, async (stack) => {
            for (const factor of [1, 10]) {
                await addData(stack, factor);
                await timeCommands("data", stack, DATA_COMMANDS);
            }
        }));

    it("is measured for a recovery and a storage migration", () =>
        withStack({ storageSize: "4Gi" }, async (stack) => {
            // A storage migration creates a ClusterRole.
            await makeClusterAdmin(stack.namespace);
            for (const factor of [1, 10]) {
                await addData(stack, factor);
                await cliOk(stack, "snapshot save saved.db --overwrite");
                await timeCommands("data", stack, ["report report.txt --overwrite", "snapshot upload saved.db"]);
                await timeCommands("data", stack, [`migrate storage --size ${4000 - factor}Mi --yes`]);
                await Promise.all([loseDiskOf(stack, 1), loseDiskOf(stack, 2)]);
                const canRecover = async () => (await cli(stack, "recover --dry-run")).status === 0;
                await waitFor("the loss of the quorum", canRecover, { limit: 180 });
                await timeCommands("data", stack, ["recover --yes"]);
            }
        }));

    it("is measured for backups in the store", () =>
        withStack({ replicas: 1 }, async (stack, bucket) => {
            await exits(0, stack, `etcd-cluster -n ${stack.namespace} backup now`);
            for (const added of [200, 1800]) {
                await copyBackup(stack, bucket, added);
                const commands = ["backup now", "backup list", "restore backup:latest --dry-run"];
                await timeCommands("backups", stack, commands);
            }
        }));

    it("is measured for clients", () =>
        withStack({ replicas: 1 }, async (stack) => {
            for (const count of [6, 60]) {
                await timeUpdate("clients: pulumi up that adds them", stack, { clients: declareClients(count) });
                await time("clients: pulumi preview", stack, "pulumi preview");
                const commands = ["status", "doctor", "access", "snapshot save saved.db --overwrite"];
                await timeCommands("clients", stack, [...commands, "restore saved.db --dry-run"]);
                await timeCommands("clients", stack, ["rotate root-password --yes"]);
            }
        }));

    it("is measured for rotations", () =>
        withStack({ replicas: 1 }, async (stack) => {
            for (const count of [6, 60]) {
                await stack.configureAll({ clients: declareClients(count) });
                await stack.upped();
                for (const rotation of ["rotate login app0 --yes", "rotate ca --yes"]) {
                    await timeCommands("clients, until the pause", stack, [rotation], PAUSED);
                    await timeCommands("clients, after the pause", stack, [rotation]);
                }
            }
        }));

    // A cluster has at most nine members.
    it("is measured for members", () =>
        withStack({ replicas: 1, stableAddresses: true }, async (stack) => {
            for (const replicas of [1, 9]) {
                await stack.configure({ replicas });
                await stack.upped();
                await timeCommands("members", stack, ["status", "doctor", "backup now", "restart --yes"]);
                await timeUpdate("members: pulumi up that restarts them", stack, {
                    autoCompaction: `${replicas + 1}h`,
                });
            }
        }));

    after(() => {
        console.log("    | feature | small, s | large, s | ratio | peak memory, MB |\n    |---|---|---|---|---|");
        for (const [what, [small, large]] of results) {
            const seconds = [small!.seconds, large?.seconds ?? NaN];
            const cells = [...seconds, seconds[1]! / seconds[0]!].map((value) => value.toFixed(1));
            const memory = [small, large].flatMap((each) => each?.megabytes?.toFixed(0) ?? []).join(", ");
            console.log(`    | ${[what, ...cells, memory].join(" | ")} |`);
        }
    });
});
