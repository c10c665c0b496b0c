/**
 * The busybox of the default toolbox image. Distributions package other versions, against glibc and with other options, and
 * scripts that pass with those can fail in the image.
 */
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { withLock } from "../support/lock";
import { cacheDirectory } from "../support/paths";
import { say } from "../support/progress";
import { collect, must } from "../support/run";
import { fill } from "./build";
import { find, programsUnavailable, systemTools } from "./packages";
import { BUSYBOX } from "./pins";

const BUILD_TOOLS = ["musl-gcc", "make", "bzip2"];

/** The unmodified release, in a package mirror of Debian or Ubuntu. It need not be that of this machine's own release. */
const SOURCE = `pool/main/b/busybox/busybox_${BUSYBOX}.orig.tar.bz2`;
const SOURCE_SHA256 = "3311dff32e746499f4df0d5df04d7eb396382d7e108bb9250e7b519b837043a4";

/** How the image's configuration differs from busybox's default. */
const OPTIONS: Record<string, string> = {
    STATIC: "y",
    AR: "y",
    FEATURE_AR_CREATE: "y",
    FEATURE_AR_LONG_FILENAMES: "y",
    INOTIFYD: "y",
    LAST_SUPPORTED_WCHAR: "0",
    FEATURE_SYNC_FANCY: "n",
    FEATURE_UTMP: "n",
    FEATURE_WTMP: "n",
    // These two need patches to compile: tc with the headers of Linux 6.8 and later, and the acceleration on other CPUs.
    TC: "n",
    ...(process.arch !== "x64" && { SHA1_HWACCEL: "n" }),
};

const OWN_BUSYBOX = `Put /bin/busybox of the image busybox:${BUSYBOX}-musl first on PATH.`;

let reported: string | undefined;

/** Returns the path of busybox, and prints it once. It is built unless PATH has a suitable one. */
export async function resolveBusybox(): Promise<{ busybox: string }> {
    const busybox = findOnPath() ?? (await install());
    if (reported !== busybox) {
        reported = busybox;
        say(`- using busybox ${BUSYBOX} with musl: ${busybox}`);
    }
    return { busybox };
}

/** Says why there can be no busybox, or returns undefined. */
export function busyboxUnavailable(): string | undefined {
    if (findOnPath() || fs.existsSync(directory())) {
        return undefined;
    }
    return find("apt-get") ? programsUnavailable(BUILD_TOOLS) : `it cannot build busybox without apt. ${OWN_BUSYBOX}`;
}

/** Pods have no shared libraries, and glibc resolves names differently. */
function findOnPath(): string | undefined {
    const file = find("busybox");
    if (!file || /GLIBC|ld-musl/.test(fs.readFileSync(file, "latin1"))) {
        return undefined;
    }
    return spawnSync(file, { encoding: "utf8" }).stdout?.startsWith(`BusyBox v${BUSYBOX} `) ? file : undefined;
}

const directory = (): string => cacheDirectory("tools", `busybox-${BUSYBOX}`);

async function install(): Promise<string> {
    await withLock(directory(), "busybox", async () => {
        if (!fs.existsSync(directory())) {
            if (!find("apt-get")) {
                throw new Error(`busybox cannot be built without apt. ${OWN_BUSYBOX}`);
            }
            await systemTools(BUILD_TOOLS);
            await fill(directory(), `building busybox ${BUSYBOX} with musl`, build);
        }
    });
    return path.join(directory(), "busybox");
}

async function build(work: string): Promise<void> {
    const cwd = path.join(work, "source");
    fs.mkdirSync(cwd);
    await downloadSource(path.join(cwd, "source.tar.bz2"));
    await must(["tar", "--extract", "--strip-components=1", "--file", "source.tar.bz2"], { cwd });
    await must(["make", "defconfig"], { cwd });
    configure(path.join(cwd, ".config"));
    await linkKernelHeaders(path.join(cwd, "include"));
    await must(["make", "CC=musl-gcc", `--jobs=${os.availableParallelism()}`, "busybox"], { cwd });
    fs.renameSync(path.join(cwd, "busybox"), path.join(work, "busybox"));
    fs.rmSync(cwd, { recursive: true });
}

async function downloadSource(file: string): Promise<void> {
    const targets = ["indextargets", "--no-release-info", "--format", "$(REPO_URI)", "Component: main"];
    const mirrors = new Set((await must(["apt-get", ...targets])).trim().split("\n"));
    for (const mirror of mirrors) {
        const download = ["download-file", `${mirror}${SOURCE}`, file, `SHA256:${SOURCE_SHA256}`];
        if ((await collect(["/usr/lib/apt/apt-helper", ...download])).status === 0) {
            return;
        }
    }
    throw new Error(`none of this machine's package mirrors serves ${SOURCE}. ${OWN_BUSYBOX}`);
}

function configure(file: string): void {
    let text = fs.readFileSync(file, "utf8");
    for (const [name, value] of Object.entries(OPTIONS)) {
        const line = value === "n" ? `# CONFIG_${name} is not set` : `CONFIG_${name}=${value}`;
        text = text.replace(new RegExp(`^(# )?CONFIG_${name}[ =].*$`, "m"), line);
    }
    fs.writeFileSync(file, text);
}

/** musl-gcc does not search /usr/include, where glibc's headers are. Debian keeps those for one CPU in a subdirectory. */
async function linkKernelHeaders(include: string): Promise<void> {
    const multiarch = (await must(["gcc", "-print-multiarch"])).trim();
    for (const name of ["linux", "asm-generic", "mtd", path.join(multiarch, "asm")]) {
        fs.symlinkSync(path.join("/usr/include", name), path.join(include, path.basename(name)));
    }
}
