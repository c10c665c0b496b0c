// Fixtures that all integration tests share: the API server, the DNS server, the password leak detector and the pods'
// root file system. Importing this file starts them before the first test and stops them after the last.
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { BACKUP_STEPS } from "../../../backup-restore/contract";
import { librariesOf } from "../../../tools/support/libraries";
import { KUBECTL_NEEDS } from "../../../tools/toolchain/releases";
import { installSteps } from "../archive/step-files";
import { ApiServer } from "./api";
import { DnsServer } from "./dns";
import { shippedNames, SCRIPTS } from "../../../tools/support/scripts";
import { ResidentKubectl } from "./kubectl";
import { LeakWatch } from "./leaks";
import { sandboxRoot } from "../../../tools/test-runner/sandbox";

export interface Environment {
    root: string;
    image: string;
    api: ApiServer;
    dns: DnsServer;
    leaks: LeakWatch;
}

let current: Environment | undefined;

export function environment(): Environment {
    if (!current) {
        throw new Error("the test environment has not been started");
    }
    return current;
}

before("API server and name server", async function () {
    this.timeout(150_000);
    const root = sandboxRoot();
    const resident = isThere("resident-kubectl") ? new ResidentKubectl() : undefined;
    const api = new ApiServer(path.join(root, "api"), undefined, resident);
    const dns = new DnsServer();
    current = { root, image: buildImage(root), api, dns, leaks: new LeakWatch() };
    await dns.start();
    await api.start();
});

afterEach("no password on any command line", async () => {
    const leaks = await environment().leaks.take();
    if (leaks.length > 0) {
        throw new Error(`the password was on a command line: ${leaks.join("\n")}`);
    }
});

after("API server and name server", async () => {
    current?.api.stop();
    current?.dns.stop();
    await current?.leaks.stop();
});

/** The root of every container: the toolbox, etcd, kubectl, the scripts, and nothing else. */
function buildImage(root: string): string {
    const image = path.join(root, "image");
    const folders = [
        "toolbox",
        "scripts/lib",
        "points",
        "work",
        "backup",
        "usr/local/bin",
        "var/run/etcd",
        "state",
        "secrets",
        "proc",
        "dev",
        "etc",
        "tmp",
    ];
    for (const folder of [...folders, "var/run/secrets/kubernetes.io/serviceaccount"]) {
        fs.mkdirSync(path.join(image, folder), { recursive: true });
    }
    fs.writeFileSync(path.join(image, "etc/resolv.conf"), "");
    for (const [tool, place] of [
        ["busybox", "toolbox/busybox"],
        ...(isThere("resident-kubectl")
            ? ([
                  ["ask-kubectl", "toolbox/kubectl"],
                  ["kubectl", "toolbox/kubectl-itself"],
              ] as const)
            : ([["kubectl", "toolbox/kubectl"]] as const)),
        ["etcd", "usr/local/bin/etcd"],
        ["etcdctl", "usr/local/bin/etcdctl"],
        ["etcdutl", "usr/local/bin/etcdutl"],
        ["rclone", "usr/local/bin/rclone"],
    ] as const) {
        // Only the backup tests need rclone.
        if (tool === "rclone" && !isThere(tool)) {
            continue;
        }
        fs.copyFileSync(which(tool), path.join(image, place));
        fs.chmodSync(path.join(image, place), 0o755);
    }
    for (const file of KUBECTL_NEEDS) {
        fs.cpSync(file, path.join(image, file), { dereference: true });
    }
    for (const applet of execFileSync("busybox", ["--list"], { encoding: "utf8" }).trim().split("\n")) {
        const place = path.join(image, "toolbox", applet);
        if (!fs.existsSync(place)) {
            fs.symlinkSync("busybox", place);
        }
    }
    addScripts(image, SCRIPTS);
    return image;
}

function addScripts(image: string, folder: string): void {
    for (const script of shippedNames(folder)) {
        fs.mkdirSync(path.dirname(path.join(image, "scripts", script)), { recursive: true });
        fs.copyFileSync(path.join(folder, script), path.join(image, "scripts", script));
    }
}

/** Copies the root file system, so that one cluster can change it. */
function copyOfImage(image = environment().image): string {
    const other = fs.mkdtempSync(path.join(environment().root, "image-"));
    // Hard-link the files, because the binaries are large.
    execFileSync("cp", ["-al", `${image}/.`, other]);
    fs.chmodSync(other, 0o755);
    return other;
}

/** An image with the scripts from the given directory. */
export function imageWith(folder: string): string {
    const other = copyOfImage();
    fs.rmSync(path.join(other, "scripts"), { recursive: true });
    addScripts(other, folder);
    return other;
}

let nodeImage: string | undefined;

/**
 * An image with Node.js and the program of backup-restore/. Its script `program.sh` runs `PROGRAM_ARGS` beside a courier. The
 * scripts `backup/STEP.sh` stand for the commands of a backup's containers, and `backup/check.sh` for that of the store's check.
 */
export function imageWithProgram(program: string): string {
    if (nodeImage === undefined) {
        nodeImage = copyOfImage();
        fs.copyFileSync(process.execPath, path.join(nodeImage, "usr/local/bin/node"));
        for (const [file, source] of librariesOf(process.execPath)) {
            fs.cpSync(source, path.join(nodeImage, file), { dereference: true, force: false });
        }
        fs.mkdirSync(path.join(nodeImage, "scripts/archiver"));
        fs.writeFileSync(path.join(nodeImage, "scripts/archiver/main.js"), program);
        const run = "sh /scripts/backup/archiver.sh";
        fs.writeFileSync(path.join(nodeImage, "scripts/program.sh"), `${run} courier &\n${run} $PROGRAM_ARGS\n`);
        installSteps(path.join(nodeImage, "scripts"));
        const step = `PROGRAM_DIR=/scripts/steps ${run} step\n`;
        fs.writeFileSync(path.join(nodeImage, "scripts/restore-step.sh"), `${run} courier &\n${step}`);
        fs.writeFileSync(path.join(nodeImage, "scripts/backup/check.sh"), `exec ${run} check\n`);
        for (const { name } of BACKUP_STEPS) {
            fs.writeFileSync(path.join(nodeImage, `scripts/backup/${name}.sh`), `exec ${run} backup ${name}\n`);
        }
    }
    return nodeImage;
}

/** An image whose kubectl connects to the API server itself, instead of asking the resident kubectl. */
export function imageWithKubectl(image?: string): string {
    const other = copyOfImage(image);
    const itself = path.join(other, "toolbox/kubectl-itself");
    if (fs.existsSync(itself)) {
        fs.renameSync(itself, path.join(other, "toolbox/kubectl"));
    }
    return other;
}

/** An image with the given etcd version, whose binaries the toolchain names `etcd-VERSION` and so on. */
export function imageOf(version: string): string {
    const other = copyOfImage();
    for (const program of ["etcd", "etcdctl", "etcdutl"]) {
        const place = path.join(other, "usr/local/bin", program);
        fs.rmSync(place);
        if (isThere(`${program}-${version}`)) {
            fs.copyFileSync(which(`${program}-${version}`), place);
            fs.chmodSync(place, 0o755);
        }
    }
    return other;
}

const placeOf = (tool: string) =>
    (process.env.PATH ?? "")
        .split(":")
        .map((folder) => path.join(folder, tool))
        .find((file) => fs.existsSync(file));

const isThere = (tool: string) => placeOf(tool) !== undefined;

function which(tool: string): string {
    const found = placeOf(tool);
    if (!found) {
        throw new Error(`${tool} is not on PATH`);
    }
    return fs.realpathSync(found);
}
