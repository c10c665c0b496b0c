/**
 * `report`: a file for a bug report. It is built from lists of allowed fields, because etcd logs the keys of slow requests, and
 * variables and annotations may hold secrets.
 */
import * as fs from "fs";

import type { CoreV1Event, KubernetesObject, V1Pod } from "@kubernetes/client-node";

import type { Command } from "commander";

import { CONTAINER } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { readViewOfAnyVersion } from "../../cluster/view";
import { add } from "../../command-line";
import { readWarnings } from "../../diagnosis/diagnose";
import { refuseToReplace, type OverwriteOptions } from "../../support/local-file";
import { EXIT } from "../../terminal/errors";
import { print, type OutputOptions } from "../../terminal/output";
import { advise } from "../doctor/accepted-advice";
import { buildStatus } from "../status/status";

const LOG_LINES = 2000;

export function addReport(program: Command): void {
    add(
        program,
        "report",
        "Writes a file for a bug report. It has states, warnings and logs, but no Secret, key or value.",
        ["report"],
        report,
    )
        .argument("[file]", "the file to write, instead of NAME-report.json")
        .option("--overwrite", "replace the file if it exists");
}

async function report(
    cluster: Cluster,
    options: OutputOptions & OverwriteOptions,
    file = `${cluster.name}-report.json`,
): Promise<number> {
    refuseToReplace(file, options);
    const [view, warnings] = await Promise.all([readViewOfAnyVersion(cluster), readWarnings(cluster).catch(() => [])]);
    const pods = view.objects.filter(({ kind }) => kind === "Pod") as V1Pod[];
    const content = {
        created: new Date(),
        status: attempt(() => buildStatus(view)),
        findings: attempt(() => advise(view, warnings)),
        clusterState: view.state,
        objects: view.objects.map(summarizeObject),
        warnings: warnings.map(summarizeWarning),
        logs: Object.fromEntries(await Promise.all(pods.map((pod) => fetchLog(cluster, pod)))),
    };
    fs.writeFileSync(
        file,
        `${withoutLogins(JSON.stringify(content, (_, value: unknown) => (typeof value === "string" ? withoutCrashDetails(value) : value), 2))}\n`,
        { mode: 0o600, flag: options.overwrite ? "w" : "wx" },
    );
    print(
        options,
        { file },
        `wrote ${file}. It has names of objects, nodes, images and users, but no Secret, key or value.`,
    );
    return EXIT.ok;
}

/** A report is most needed when something is broken, so one part that fails must leave the others. */
function attempt<T>(part: () => T): T | { error: string } {
    try {
        return part();
    } catch (error) {
        return { error: (error as Error).message };
    }
}

/** A crashed member's status quotes etcd's last log lines, which may quote a key. Logs, events and findings repeat that status. */
export const withoutCrashDetails = (text: string): string =>
    text.replace(/(CRASHED: [^(]*)\((?!exit \d+\))[^]*/, "$1(details omitted)");

function summarizeObject(object: KubernetesObject): object {
    const { kind, metadata, spec, status } = object as V1Pod;
    const containers = spec?.containers?.map(({ name, image, resources, env }) => {
        const flags = name === CONTAINER ? env?.filter((each) => /^ETCD_/.test(each.name) && each.value) : undefined;
        return { name, image, resources, flags };
    });
    const { name, creationTimestamp, deletionTimestamp } = metadata!;
    return { kind, name, creationTimestamp, deletionTimestamp, node: spec?.nodeName, containers, status };
}

function summarizeWarning({ involvedObject, reason, message, count, lastTimestamp }: CoreV1Event): object {
    return { object: `${involvedObject.kind}/${involvedObject.name}`, reason, message, count, lastTimestamp };
}

async function fetchLog(cluster: Cluster, { metadata }: V1Pod): Promise<[string, string[]]> {
    const args = ["logs", metadata!.name!, "--all-containers", "--ignore-errors", `--tail=${LOG_LINES}`];
    return [metadata!.name!, safeLines((await cluster.kubectl.run(args, { seconds: 20 })).stdout, metadata!.name!)];
}

/** Keeps the scripts' lines, and of etcd's lines only the fixed message. Anything else, such as a panic, may quote data. */
export function safeLines(log: string, pod: string): string[] {
    return log.split("\n").flatMap((line) => {
        if (/^\d{4}-\d\d-\d\dT[\d:]+Z /.test(line) && line.split(" ")[1] === `${pod}:`) {
            return line;
        }
        const fields =
            /^\{"level":"(\w+)","ts":"([^"]+)",(?:"logger":"[^"]*",)?"caller":"([^"]+)","msg":"([\w .,;/()[\]-]*)/.exec(
                line,
            );
        return fields ? fields.slice(1).join(" ") : [];
    });
}

/** An error of the backup store may quote a proxy's password, or the signature of a URL. */
export const withoutLogins = (text: string): string =>
    text.replace(/(:\/\/)[^\s/@"]+@/g, "$1***@").replace(/(:\/\/[^\s?"]+\?)[^\s"\\]+/g, "$1***");
