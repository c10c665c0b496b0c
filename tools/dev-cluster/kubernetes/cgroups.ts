/**
 * The cgroups of one cluster: one group in every hierarchy, with a subgroup for the daemons and one for each node's
 * pods. Cgroup membership is also how the cluster's processes are found, even after the process that started them was
 * killed.
 */
import * as crypto from "crypto";
import * as fs from "fs";
import * as path from "path";

const MOUNT = "/sys/fs/cgroup";
const isV2 = (mount = MOUNT) => fs.existsSync(path.join(mount, "cgroup.controllers"));

/**
 * The controller-less v2 hierarchy of a hybrid setup. Only the kubelet and the container runtime create groups there.
 */
const UNIFIED = "unified";

/**
 * The name of the cluster's group in each hierarchy. The hash separates clusters of the same name at different paths.
 */
export function groupOf(home: string): string {
    const place = crypto.createHash("sha256").update(path.resolve(home)).digest("hex").slice(0, 8);
    return `pulumi-etcd-${path.basename(home)}-${place}`;
}

/** The directories of all hierarchies: a single one with cgroup v2, or one per controller plus any others with v1. */
function allHierarchies(mount: string): string[] {
    if (isV2(mount)) {
        return [mount];
    }
    const directories = fs.existsSync(mount) ? fs.readdirSync(mount, { withFileTypes: true }) : [];
    return directories
        .filter((entry) => entry.isDirectory())
        .map((entry) => path.join(mount, entry.name))
        .filter((directory) => fs.existsSync(path.join(directory, "cgroup.procs")));
}

/** The hierarchies in which this code creates groups. */
const hierarchies = () => allHierarchies(MOUNT).filter((directory) => path.basename(directory) !== UNIFIED);

/** The reason why cgroups are unusable, or undefined. */
export function cgroupsUnavailable(): string | undefined {
    const [first] = hierarchies();
    if (!first) {
        return `no control groups are mounted at ${MOUNT}.`;
    }
    try {
        fs.accessSync(first, fs.constants.W_OK);
        return undefined;
    } catch {
        return `${MOUNT} is not writable.`;
    }
}

/** The daemons' subgroup in one hierarchy. */
const daemonsOf = (hierarchy: string, home: string) => path.join(hierarchy, groupOf(home), "daemons");

/** Wraps a command so that it joins the daemons' groups before it starts. */
export function joinGroups(home: string, argv: string[]): string[] {
    const files = hierarchies().map((hierarchy) => path.join(daemonsOf(hierarchy, home), "cgroup.procs"));
    const join = 'while [ "$1" != -- ]; do echo $$ >"$1"; shift; done; shift; exec "$@"';
    return ["/bin/sh", "-c", join, "sh", ...files, "--", ...argv];
}

/** The kubelet's cgroup root for a node. Two kubelets with the same root would remove each other's pods. */
export const nodeGroupOf = (home: string, node: string) => `/${groupOf(home)}/${node}`;

export function createGroups(home: string, nodes: string[]): void {
    for (const hierarchy of hierarchies()) {
        const group = path.join(hierarchy, groupOf(home));
        const parts = [daemonsOf(hierarchy, home), ...nodes.map((node) => path.join(group, node))];
        fs.mkdirSync(group, { recursive: true });
        if (isV2()) {
            delegate(hierarchy);
            delegate(group);
        }
        raiseCpuWeight(group);
        parts.forEach((directory) => fs.mkdirSync(directory, { recursive: true }));
        if (path.basename(hierarchy) === "cpuset") {
            [group, ...parts].forEach((directory) => inherit(directory, ["cpuset.cpus", "cpuset.mems"]));
        }
    }
}

/**
 * By default a whole group weighs as much as one thread outside it. A compiler or a test beside the cluster would then
 * starve it until calls in the pods time out. Only the hierarchy with the CPU controller has one of these files.
 */
function raiseCpuWeight(group: string): void {
    tryWrite(path.join(group, "cpu.shares"), String(4 * 1024));
    tryWrite(path.join(group, "cpu.weight"), String(4 * 100));
}

/** In cgroup v2, a group has a controller only if its parent enables it. */
function delegate(directory: string): void {
    for (const controller of fs.readFileSync(path.join(directory, "cgroup.controllers"), "utf8").trim().split(" ")) {
        tryWrite(path.join(directory, "cgroup.subtree_control"), `+${controller}`);
    }
}

/** In cgroup v1, a new cpuset is empty until it is filled from its parent. */
function inherit(directory: string, files: string[]): void {
    for (const file of files) {
        fs.writeFileSync(path.join(directory, file), fs.readFileSync(path.join(directory, "..", file)));
    }
}

function tryWrite(file: string, text: string): void {
    try {
        fs.writeFileSync(file, text);
    } catch {
        // The cluster works without controllers that cannot be enabled.
    }
}

/** The PIDs of everything in the cluster's groups: daemons, shims and containers. */
export function groupProcesses(home: string): number[] {
    const pids = new Set<number>();
    for (const directory of groupDirectories(home)) {
        try {
            const text = fs.readFileSync(path.join(directory, "cgroup.procs"), "utf8");
            text.split("\n")
                .filter(Boolean)
                .forEach((pid) => pids.add(Number(pid)));
        } catch {
            // The group was just removed, or it is a threaded group, which lists no processes.
        }
    }
    return [...pids];
}

/** Removes the groups. They must contain no processes. */
export function removeGroups(home: string, mount = MOUNT): void {
    for (const directory of groupDirectories(home, mount).reverse()) {
        try {
            fs.rmdirSync(directory);
        } catch {
            // The caller checks whether any group remains.
        }
    }
}

/** The directories of all the cluster's groups, parents first, including groups that other programs created. */
export function groupDirectories(home: string, mount = MOUNT): string[] {
    const below = (directory: string): string[] => {
        if (!fs.existsSync(directory)) {
            return [];
        }
        const children = fs.readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory());
        return [directory, ...children.flatMap((entry) => below(path.join(directory, entry.name)))];
    };
    return allHierarchies(mount).flatMap((hierarchy) => below(path.join(hierarchy, groupOf(home))));
}
