/**
 * Programs from the operating system, such as the container runtime and network tools. On Debian and Ubuntu, missing ones
 * are installed automatically.
 */
import * as fs from "fs";
import * as path from "path";

import { collect, must } from "../support/run";
import { step } from "../support/progress";

/** Directories outside PATH where distributions install these programs. */
const EXTRA = ["/usr/sbin", "/sbin", "/usr/lib/cni", "/opt/cni/bin"];

/** The Debian packages of each program. */
const PACKAGES: Record<string, string> = {
    containerd: "containerd",
    ctr: "containerd",
    "containerd-shim-runc-v2": "containerd",
    runc: "runc",
    bridge: "containernetworking-plugins",
    catatonit: "catatonit",
    nft: "nftables",
    iptables: "iptables",
    conntrack: "conntrack",
    ip: "iproute2",
    nsenter: "util-linux",
    unshare: "util-linux",
    losetup: "mount",
    "mkfs.xfs": "xfsprogs",
    xfs_growfs: "xfsprogs",
    "musl-gcc": "musl-tools",
    make: "make",
    bzip2: "bzip2",
    unzip: "unzip",
    zstd: "zstd",
    luajit: "luajit lua-cjson",
    strace: "strace",
    shellcheck: "shellcheck",
    prometheus: "prometheus",
    promtool: "prometheus",
};

/** The path of a program, or undefined. `bridge` means the CNI plugin, not the iproute2 program of that name. */
export function find(program: string, searched = process.env.PATH): string | undefined {
    const directories = program === "bridge" ? EXTRA.slice(2) : [...(searched ?? "").split(":"), ...EXTRA];
    return findIn(directories, program);
}

/**
 * A PATH on which each of `files` is found by its name. A directory moves to the front only if that is necessary, because
 * its other programs could hide those in the cache.
 */
export function pathWith(files: string[], searched = process.env.PATH ?? ""): string {
    const isFound = (file: string): boolean => findIn(searched.split(":"), path.basename(file)) === file;
    const directories = files.filter((file) => !isFound(file)).map((file) => path.dirname(file));
    return [...new Set(directories), searched].join(":");
}

function findIn(directories: string[], program: string): string | undefined {
    return directories.map((directory) => path.join(directory, program)).find((file) => isExecutable(file));
}

function isExecutable(file: string): boolean {
    try {
        fs.accessSync(file, fs.constants.X_OK);
        return fs.statSync(file).isFile();
    } catch {
        return false;
    }
}

/**
 * Returns the programs' paths, after installing missing packages. If it cannot install them, it throws and names them.
 */
export async function systemTools(programs: string[]): Promise<Record<string, string>> {
    const missing = programs.filter((program) => !find(program));
    if (missing.length > 0) {
        await install([...new Set(missing.flatMap((program) => PACKAGES[program]!.split(" ")))]);
    }
    return Object.fromEntries(programs.map((program) => [program, find(program)!]));
}

const canInstall = (): boolean => find("apt-get") !== undefined && process.getuid?.() === 0;

/** Names the programs that are missing and cannot be installed. Undefined if there are none. */
export function programsUnavailable(programs: string[]): string | undefined {
    const missing = programs.filter((program) => !find(program) && !(program in PACKAGES && canInstall()));
    return missing.length > 0
        ? `it needs ${missing.map((program) => PACKAGES[program] ?? program).join(", ")}.`
        : undefined;
}

/** Installs Debian packages. If it cannot, it throws and names them. */
export async function install(packages: string[]): Promise<void> {
    const names = packages.join(" ");
    if (!canInstall()) {
        throw new Error(
            `required programs are missing. Install these packages (Debian names) with your package manager: ${names}`,
        );
    }
    const options = ["-y", "-qq", "-o", "DPkg::Lock::Timeout=300", "--no-install-recommends"];
    await step(`installing Debian packages: ${names}`, () => aptGet(["install", ...options, ...packages]));
}

/** Runs apt-get. The package lists may be missing or outdated, so after a failure it updates them and tries again. */
async function aptGet(args: string[]): Promise<void> {
    const options = { env: { ...process.env, DEBIAN_FRONTEND: "noninteractive" } };
    if ((await collect(["apt-get", ...args], options)).status !== 0) {
        await must(["apt-get", "update", "-qq"], options);
        await must(["apt-get", ...args], options);
    }
}
