/**
 * A busybox with only wget, linked against musl like the default toolbox image. Distributions package only builds with glibc,
 * whose resolver behaves differently.
 */
import * as fs from "fs";
import * as path from "path";

import { withLock } from "../support/lock";
import { cacheDirectory } from "../support/paths";
import { must } from "../support/run";
import { fill } from "./build";
import { find, systemTools } from "./packages";

const PROGRAM = "busybox-musl";
const FEATURES = ["STATIC", "BUSYBOX", "LFS", "FEATURE_IPV6", "WGET"];

/** Returns the path of `busybox-musl`. Unless it is on PATH, it is built from the source package of Debian or Ubuntu. */
export async function muslBusybox(): Promise<string> {
    const own = find(PROGRAM);
    if (own) {
        return own;
    }
    if (!find("apt-get")) {
        throw new Error(`one test needs a busybox that is linked against musl: put it on PATH as ${PROGRAM}.`);
    }
    const directory = cacheDirectory("tools", PROGRAM);
    await withLock(directory, PROGRAM, async () => {
        if (!fs.existsSync(directory)) {
            await systemTools(["musl-gcc", "make", "bzip2"]);
            await fill(directory, "building busybox with musl", build);
        }
    });
    return path.join(directory, PROGRAM);
}

async function build(work: string): Promise<void> {
    const cwd = path.join(work, "source");
    await unpackSource(cwd);
    await must(["make", "allnoconfig"], { cwd });
    const file = path.join(cwd, ".config");
    const disabled = new RegExp(`^# (CONFIG_(${FEATURES.join("|")})) is not set$`, "gm");
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(disabled, "$1=y"));
    await must(["make", "CC=musl-gcc"], { cwd });
    fs.renameSync(path.join(cwd, "busybox"), path.join(work, PROGRAM));
    fs.rmSync(cwd, { recursive: true });
}

/** Uses package lists of its own, because a host rarely has those of the source packages. */
async function unpackSource(cwd: string): Promise<void> {
    fs.mkdirSync(path.join(cwd, "lists/partial"), { recursive: true });
    const format = ["--format", "deb-src $(REPO_URI) $(RELEASE) main"];
    const targets = await must(["apt-get", "indextargets", "--no-release-info", ...format, "Component: main"]);
    fs.writeFileSync(path.join(cwd, "sources.list"), [...new Set(targets.split("\n"))].join("\n"));
    const settings = [`Etc::SourceList=${cwd}/sources.list`, "Etc::SourceParts=-", `State::Lists=${cwd}/lists`];
    const apt = ["apt-get", "-qq", ...[...settings, `Cache=${cwd}`].flatMap((each) => ["-o", `Dir::${each}`])];
    await must([...apt, "update"]);
    await must([...apt, "source", "--download-only", "busybox"], { cwd });
    const archive = fs.readdirSync(cwd).find((name) => name.endsWith(".orig.tar.bz2"))!;
    await must(["tar", "--extract", "--strip-components=1", "--file", archive], { cwd });
}
