/**
 * The scripts ConfigMaps, one per workload. Scripts ship byte for byte and are never templated. Each ConfigMap is
 * immutable and named after its content, so it belongs to one revision of a pod template, like the image. A pod that is
 * recreated during a rollout mounts the scripts of its own revision.
 */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { scriptsName } from "../../names";
import type { Options } from "../../settings/options";
import type { Context } from "./context";
import { metadata } from "./metadata";

const SCRIPTS_DIR = path.join(__dirname, "../../scripts");

/** File content by path, sorted so that the hash does not depend on directory order. */
export type Scripts = Record<string, string>;

export type Workload = "member" | "rollout" | "backup" | "defrag" | "replace" | "migration";

/** The directories that each workload mounts. "." holds the commands that users run in a member's pod. */
const DIRECTORIES: Record<Workload, string[]> = {
    member: [".", "lib", "member"],
    rollout: ["lib", "job", "rollout"],
    backup: ["lib", "job", "backup"],
    defrag: ["lib", "job", "defrag"],
    replace: ["lib", "job", "replace"],
    migration: ["lib", "job", "migration"],
};

/** The scripts of one workload. A change to another workload's scripts leaves them, and so its pods, unchanged. */
export function scriptsFor(workload: Workload): Scripts {
    const files = fs
        .readdirSync(SCRIPTS_DIR, { recursive: true, encoding: "utf8" })
        // The separators are replaced before sorting, because a backslash sorts differently from a slash.
        .map((file) => file.replaceAll(path.sep, "/"))
        .filter((file) => isScript(file) && DIRECTORIES[workload].includes(path.dirname(file).split("/")[0]!))
        .sort();
    return Object.fromEntries(files.map((file) => [file, readScript(file)]));
}

/** macOS keeps a file's attributes in `._NAME` on file systems that cannot store them. */
const isScript = (file: string): boolean => file.endsWith(".sh") && !path.basename(file).startsWith(".");

/** A copy on Windows may have CRLF line endings, which the shell cannot run. */
const readScript = (file: string): string =>
    fs.readFileSync(path.join(SCRIPTS_DIR, file), "utf8").replaceAll("\r\n", "\n");

export const hashOf = (scripts: Scripts) =>
    createHash("sha256").update(JSON.stringify(scripts)).digest("hex").slice(0, 10);

/** A ConfigMap key cannot contain a slash. */
const keyOf = (file: string) => file.replaceAll("/", ".");

export function scriptsConfigMap(options: Options, scripts: Scripts): k8s.core.v1.ConfigMapArgs {
    return {
        metadata: metadata(options, scriptsName(options.name, hashOf(scripts))),
        immutable: true,
        data: Object.fromEntries(Object.entries(scripts).map(([file, content]) => [keyOf(file), content])),
    };
}

/** The resource name includes the hash, so the engine deletes the previous ConfigMap last, after the rollout has succeeded. */
export function registerFiles({ name, options, parent }: Context, files: Scripts): pulumi.Resource {
    return new k8s.core.v1.ConfigMap(scriptsName(name, hashOf(files)), scriptsConfigMap(options, files), { parent });
}

export const registerScripts = (context: Context, workload: Workload): pulumi.Resource =>
    registerFiles(context, scriptsFor(workload));

export function scriptsVolume(options: Options, scripts: Scripts): k8s.types.input.core.v1.Volume {
    return {
        name: "scripts",
        configMap: {
            name: scriptsName(options.name, hashOf(scripts)),
            defaultMode: 0o555,
            items: [
                ...Object.keys(scripts).map((file) => ({ key: keyOf(file), path: file })),
                // Without a login, the real etcdctl calls a healthy cluster unhealthy.
                ...("etcdctl.sh" in scripts ? [{ key: "etcdctl.sh", path: "bin/etcdctl" }] : []),
            ],
        },
    };
}
