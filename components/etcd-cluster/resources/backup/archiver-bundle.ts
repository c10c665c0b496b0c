/** Packs backup-restore/ into one file, and ships it like the scripts: in an immutable ConfigMap that is named after its content. */
import type * as k8s from "@pulumi/kubernetes";
import type * as esbuild from "esbuild";
import { createRequire } from "module";
import * as path from "path";

import type { Options } from "../../settings/options";
import { jobScripts, scriptsVolume, type Scripts } from "../shared/scripts";

let files: Scripts | undefined;

/** Without comments, the result holds no path of this machine. */
export function bundle(): Scripts {
    files ??= {
        "archiver/main.js": (createRequire(__filename)("esbuild") as typeof esbuild).buildSync({
            entryPoints: [path.join(__dirname, "../../../../backup-restore/main")],
            // A Pulumi package has its dependencies in components/, where backup-restore/ would not look for them.
            nodePaths: createRequire(__filename).resolve.paths("protobufjs")!,
            bundle: true,
            platform: "node",
            target: "node26",
            minify: true,
            keepNames: true,
            lineLimit: 160,
            tsconfigRaw: "{}",
            write: false,
        }).outputFiles[0]!.text,
    };
    return files;
}

/** The Jobs' volume of scripts, with the program. */
export const programVolume = (options: Options): k8s.types.input.core.v1.Volume =>
    scriptsVolume(options, [...jobScripts(), bundle()]);
