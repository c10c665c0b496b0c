/** Builds the npm tarball. It holds the same files as an install from a git URL. */
import * as fs from "fs";
import * as path from "path";

import { pack } from "../../../cli/features/init/tarball";
import { packageVersion } from "../../../cli/support/version";
import { compile } from "./compile";

/** Writes the tarball into `directory` and returns its path. Nothing else in the checkout changes. */
export function npmPackage(directory: string): string {
    const file = path.join(directory, `etcd-cluster-${packageVersion()}.tgz`);
    fs.mkdirSync(directory, { recursive: true });
    fs.writeFileSync(file, pack(compile));
    return file;
}
