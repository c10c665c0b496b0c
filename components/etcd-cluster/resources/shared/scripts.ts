/**
 * The scripts ConfigMaps: one for the members, and one with what the Jobs need in addition. Scripts ship byte for byte and are never
 * templated. They are compressed, because every Pulumi command reads each ConfigMap three times from the stack's state.
 *
 * Each ConfigMap is immutable and named after its content, so it belongs to one revision of a pod template, like the image. A pod that
 * is recreated during a rollout unpacks the scripts of its own revision.
 */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";
import * as fs from "fs";
import { createTar } from "nanotar";
import * as path from "path";
import { gzipSync } from "zlib";

import { scriptsName } from "../../names";
import type { Options } from "../../settings/options";
import type { Context } from "./context";
import { metadata } from "./metadata";

const SCRIPTS_DIR = path.join(__dirname, "../../scripts");

/** File content by path, sorted so that the hash does not depend on directory order. */
export type Scripts = Record<string, string>;

export type Workload = "member" | "job";

/** "." holds the commands that users run in a member's pod. */
const MEMBER_DIRECTORIES = [".", "lib", "member"];

/** The members' scripts, or all others. A change to the latter restarts no member. */
export function scriptsFor(workload: Workload): Scripts {
    const isForMember = (file: string): boolean => MEMBER_DIRECTORIES.includes(path.dirname(file).split("/")[0]!);
    const files = fs
        .readdirSync(SCRIPTS_DIR, { recursive: true, encoding: "utf8" })
        // The separators are replaced before sorting, because a backslash sorts differently from a slash.
        .map((file) => file.replaceAll(path.sep, "/"))
        .filter((file) => isScript(file) && isForMember(file) === (workload === "member"))
        .sort();
    return Object.fromEntries(files.map((file) => [file, readScript(file)]));
}

/** What a Job unpacks. It shares lib/ with the members. */
export const jobScripts = (): Scripts[] => [scriptsFor("member"), scriptsFor("job")];

/** macOS keeps a file's attributes in `._NAME` on file systems that cannot store them. */
const isScript = (file: string): boolean => file.endsWith(".sh") && !path.basename(file).startsWith(".");

/** A copy on Windows may have CRLF line endings, which the shell cannot run. */
const readScript = (file: string): string =>
    fs.readFileSync(path.join(SCRIPTS_DIR, file), "utf8").replaceAll("\r\n", "\n");

export const hashOf = (scripts: Scripts) =>
    createHash("sha256").update(JSON.stringify(scripts)).digest("hex").slice(0, 10);

export function scriptsConfigMap(options: Options, scripts: Scripts): k8s.core.v1.ConfigMapArgs {
    const files = Object.entries(scripts).map(([name, data]) => ({ name, data }));
    // Without a login, the real etcdctl calls a healthy cluster unhealthy.
    const wrappers = files
        .filter(({ name }) => name === "etcdctl.sh")
        .map((file) => ({ ...file, name: "bin/etcdctl" }));
    const archive = gzipSync(createTar([...files, ...wrappers], { attrs: { mode: "555", mtime: 0 } }));
    const hash = hashOf(scripts);
    return {
        metadata: metadata(options, scriptsName(options.name, hash)),
        immutable: true,
        binaryData: { [`${hash}.tar.gz`]: archive.toString("base64") },
    };
}

/** The resource name includes the hash, so the engine deletes the previous ConfigMap last, after the rollout has succeeded. */
export function registerScripts({ name, options, parent }: Context, scripts: Scripts): pulumi.Resource {
    return new k8s.core.v1.ConfigMap(scriptsName(name, hashOf(scripts)), scriptsConfigMap(options, scripts), {
        parent,
        // Another version of Node.js may compress the same files to other bytes.
        ignoreChanges: ["binaryData"],
    });
}

/** The init container `toolbox` unpacks every archive of this volume. */
export const PACKED_MOUNT = { name: "packed-scripts", mountPath: "/packed-scripts", readOnly: true };

export function scriptsVolume(options: Options, archives: Scripts[]): k8s.types.input.core.v1.Volume {
    const sources = archives.map((scripts) => ({ configMap: { name: scriptsName(options.name, hashOf(scripts)) } }));
    return { name: PACKED_MOUNT.name, projected: { sources } };
}
