// One scenario for each command that changes something. Each may run many times on the same stack.
import * as fs from "fs";

import { loseAllVolumes } from "../../support/e2e/backups";
import { cliOk, diagnosed } from "../../support/e2e/cli";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import type { EtcdStack } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";
import { waitFor } from "../../support/shell/wait";

export interface Task {
    words: string;
    /** Whether the command's effect is there, by evidence that does not come from the command. */
    isDone(): Promise<boolean>;
}

export interface Scenario {
    title: string;
    backups?: "scheduled" | "continuous";
    /** Brings about the state that the command is for. `directory` is the command's working directory. */
    prepare(stack: EtcdStack, directory: string): Promise<Task>;
}

const field = (stack: EtcdStack, object: string, path: string) =>
    stack.kubectl("get", object.replace("NAME", stack.name), "--ignore-not-found", "-o", `jsonpath={${path}}`);

/** A task that is done once that field of all these objects has another value. */
async function changing(stack: EtcdStack, words: string, path: string, ...objects: string[]): Promise<Task> {
    const read = () => Promise.all(objects.map((object) => field(stack, object, path)));
    const before = await read();
    return { words, isDone: async () => (await read()).every((value, i) => value !== "" && value !== before[i]) };
}

const PODS = [0, 1, 2].map((ordinal) => `pod/NAME-${ordinal}`);
const PVCS = [0, 1, 2].map((ordinal) => `pvc/datadir-NAME-${ordinal}`);

/** Writes a key, lets `save` preserve it and return the command, and then overwrites it. */
async function restoring(stack: EtcdStack, save: (revision: number) => Promise<string>): Promise<Task> {
    const value = String(Date.now());
    const { header } = JSON.parse(await cliOk(stack, `etcdctl -- put /kept/key ${value} -w json`));
    const words = await save(header.revision);
    await cliOk(stack, "etcdctl -- put /kept/key mistake");
    // An update that runs beside the command may restart the member in the middle of a read.
    const get = () => cliOk(stack, "etcdctl -- get /kept/key --print-value-only");
    return { words, isDone: async () => (await get().catch(get)) === `${value}\n` };
}

const fromBackup = (stack: EtcdStack) =>
    restoring(stack, async () => (await cliOk(stack, "backup now"), "restore backup:latest"));

async function fromArchive(stack: EtcdStack, flags: string): Promise<Task> {
    let wanted = 0;
    const task = await restoring(stack, async (revision) => `restore ${flags} --to ${(wanted = revision)}`);
    const verified = async () => JSON.parse(await cliOk(stack, "status -o json")).archive.verified?.revision > wanted;
    await waitFor("the archive", verified, { limit: 600, interval: 5000 });
    return task;
}

export const SCENARIOS: Scenario[] = [
    { title: "restart of one member", prepare: (stack) => changing(stack, "restart 0", ".metadata.uid", PODS[0]!) },
    { title: "restart of all members", prepare: (stack) => changing(stack, "restart", ".metadata.uid", ...PODS) },
    { title: "member replace", prepare: (stack) => changing(stack, "member replace 0", ".metadata.uid", PVCS[0]!) },
    {
        title: "reclaim",
        async prepare(stack, directory) {
            fs.writeFileSync(`${directory}/value`, "x".repeat(1e6));
            for (let i = 0; i < 5; i++) {
                await cliOk(stack, `etcdctl -- put large <${directory}/value`);
            }
            const sizes = async (): Promise<{ Status: { dbSize: number } }[]> =>
                JSON.parse(await cliOk(stack, "etcdctl -- endpoint status --cluster -w json"));
            return { words: "reclaim", isDone: async () => (await sizes()).every(({ Status }) => Status.dbSize < 4e6) };
        },
    },
    {
        title: "backup now",
        backups: "scheduled",
        async prepare(stack) {
            const list = () => cliOk(stack, "backup list -o json");
            const before = await list();
            return { words: "backup now", isDone: async () => (await list()) !== before };
        },
    },
    {
        title: "recover",
        async prepare(stack) {
            const task = await changing(stack, "recover", ".data.recovered", "configmap/NAME-formation");
            await Promise.all([1, 2].map((ordinal) => loseDiskOf(stack, ordinal)));
            await diagnosed(stack, "quorum-lost");
            return task;
        },
    },
    {
        title: "restore after the loss of all volumes",
        backups: "scheduled",
        async prepare(stack) {
            const task = await fromBackup(stack);
            await loseAllVolumes(stack);
            await diagnosed(stack, "all-volumes-lost");
            return task;
        },
    },
    { title: "restore of a serving cluster", backups: "scheduled", prepare: fromBackup },
    {
        title: "restore of a file",
        async prepare(stack, directory) {
            const task = await restoring(stack, async () => {
                await cliOk(stack, `snapshot save ${directory}/saved.db`);
                return "restore saved.db";
            });
            await loseAllVolumes(stack);
            await diagnosed(stack, "all-volumes-lost");
            return task;
        },
    },
    { title: "restore to a point", backups: "continuous", prepare: (stack) => fromArchive(stack, "") },
    { title: "restore of a prefix", backups: "continuous", prepare: (stack) => fromArchive(stack, "--prefix /kept/") },
    {
        title: "rotate root-password",
        prepare: (stack) => changing(stack, "rotate root-password", ".data.password", "secret/NAME-root-password"),
    },
    {
        title: "rotate login",
        prepare: (stack) => changing(stack, "rotate login orders", ".data.username", "secret/NAME-client-orders"),
    },
    {
        title: "rotate ca",
        async prepare(stack) {
            const before = (await stack.outputs()).caCert as string;
            const isDone = async () => !((await stack.outputs()).caCert as string).includes(before.trim());
            return { words: "rotate ca", isDone };
        },
    },
    {
        title: "migrate tls",
        async prepare(stack) {
            const isOn = async () => (await EtcdView.of(stack)).endpoint.startsWith("https:");
            const wasOn = await isOn();
            return {
                words: `migrate tls ${wasOn ? "off" : "generated"}`,
                isDone: async () => (await isOn()) !== wasOn,
            };
        },
    },
    {
        title: "migrate storage",
        async prepare(stack) {
            await makeClusterAdmin(stack.namespace);
            const size = await field(stack, PVCS[0]!, ".spec.resources.requests.storage");
            const smaller = size === "1Gi" ? 1000 : parseInt(size) - 1;
            return changing(stack, `migrate storage --size ${smaller}Mi`, ".metadata.uid", ...PVCS);
        },
    },
];
