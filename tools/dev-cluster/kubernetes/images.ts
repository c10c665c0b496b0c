/**
 * Assembles the container images from the toolchain's programs and names them like the official ones. No registry is
 * contacted. Each image contains the files of its official counterpart that the project uses. The etcd and kubectl
 * images have no shell.
 */
import * as crypto from "crypto";
import * as fs from "fs";
import * as path from "path";

import { pack, type Pack } from "tar-stream";

import {
    DEFAULT_IMAGES,
    ETCD_REPOSITORY,
    FORMAT_5_IMAGES,
    FORMAT_8_IMAGES,
    NODE_IMAGE,
} from "../../../components/etcd-cluster/settings/formats/default-images";
import { ADOPTED_ETCD, BUSYBOX, CHART_ETCDS, ETCD, OTHER_ETCDS, VERSITYGW } from "../../toolchain/pins";
import { KUBECTL_NEEDS } from "../../toolchain/releases";
import { librariesOf } from "../../support/libraries";
import { must } from "../../support/run";
import type { Context } from "./daemons";

interface Image {
    name: string;
    /** The names that stacks of earlier formats use. They get the same programs. */
    aliases?: string[];
    /** The toolchain's programs, by their path in the image. */
    files: Record<string, string>;
    links?: Record<string, string>;
    command?: string[];
    /** Whether the programs need the machine's shared libraries. */
    isDynamic?: boolean;
}

/** Every image also has its name under this `imageRegistry`. No such host exists. */
export const MIRROR = "trusted.test";

export const PAUSE = "pause";

/** An etcd image from the programs whose names end in `suffix`. etcd 3.4 has no etcdutl. */
function etcd(tag: string, suffix: string): Image {
    const programs = ["etcd", "etcdctl", ...(tag === OLDEST ? [] : ["etcdutl"])];
    return {
        name: `${ETCD_REPOSITORY}:${tag}`,
        aliases: tag === `v${FORMAT_8_IMAGES.version}` ? [`${ETCD_REPOSITORY}:v${FORMAT_5_IMAGES.version}`] : [],
        files: Object.fromEntries(programs.map((program) => [`usr/local/bin/${program}`, program + suffix])),
    };
}

/** This build is older than the project supports, so its tag must not reveal the patch version. */
const OLDEST = "release-3.4";

/** The image tag for an etcd version other than the default. */
export function otherTag(version: string): string {
    return version.startsWith("3.4.") ? OLDEST : `v${version}`;
}

/** Like the Bitnami chart's image, it has a shell. Only the server is of that version. */
export const chartImage = (version: string): Image => ({
    name: `example.org/chart/etcd:${version}`,
    files: { "bin/busybox": "busybox", "usr/local/bin/etcd": `etcd-${version}`, "usr/local/bin/etcdctl": "etcdctl" },
    links: Object.fromEntries(["sh", "cat", "grep", "cut"].map((applet) => [`bin/${applet}`, "busybox"])),
});

export const IMAGES: Record<string, Image> = {
    [PAUSE]: { name: "registry.k8s.io/pause:3.10", files: { pause: "catatonit" }, command: ["/pause", "-P"] },
    busybox: {
        name: `docker.io/library/busybox:${BUSYBOX}-musl`,
        files: { "bin/busybox": "busybox" },
        links: Object.fromEntries(["sh", "mkdir", "rm", "sleep", "cat"].map((applet) => [`bin/${applet}`, "busybox"])),
    },
    etcd: etcd(`v${ETCD}`, ""),
    ...Object.fromEntries(
        Object.keys(OTHER_ETCDS).map((version) => [otherTag(version), etcd(otherTag(version), `-${version}`)]),
    ),
    ...Object.fromEntries(CHART_ETCDS.map((version) => [`chart-${version}`, chartImage(version)])),
    // The official images of etcd 3.3 had a shell.
    [ADOPTED_ETCD]: {
        name: `${ETCD_REPOSITORY}:v${ADOPTED_ETCD}`,
        files: {
            "bin/busybox": "busybox",
            "usr/local/bin/etcd": `etcd-${ADOPTED_ETCD}`,
            "usr/local/bin/etcdctl": `etcdctl-${ADOPTED_ETCD}`,
        },
        links: Object.fromEntries(
            ["sh", "hostname", "nslookup", "seq", "sleep", "cat", "grep", "rm", "wc"].map((applet) => [
                `bin/${applet}`,
                "busybox",
            ]),
        ),
    },
    rclone: {
        name: DEFAULT_IMAGES.rclone,
        aliases: [FORMAT_5_IMAGES.rclone],
        files: { "usr/local/bin/rclone": "rclone" },
    },
    // Always tagged as the program's default image, but it holds the Node.js that runs these tools.
    node: {
        name: NODE_IMAGE,
        aliases: ["docker.io/library/node:22.22.0-alpine", "docker.io/library/node:22.24.0-alpine"],
        files: { "usr/local/bin/node": "node" },
        isDynamic: true,
    },
    // The backup store of the tutorial and the tests.
    versitygw: { name: `ghcr.io/versity/versitygw:v${VERSITYGW}`, files: { "usr/local/bin/versitygw": "versitygw" } },
    // Always tagged as the program's default image, even when another Kubernetes version is tested.
    kubectl: {
        name: DEFAULT_IMAGES.kubectl,
        aliases: [FORMAT_5_IMAGES.kubectl, FORMAT_8_IMAGES.kubectl],
        files: { "bin/kubectl": "kubectl" },
    },
};

const PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** A node's container runtime, as the target of an import. */
export interface Runtime {
    socket: string;
}

/** Imports every image whose programs are available. Skips images that a node already has. */
export async function importImages({ home, tools, sandbox }: Context, runtimes: Runtime[]): Promise<void> {
    const ctr = ({ socket }: Runtime) => [...sandbox.inside, tools.ctr!, "--address", socket, "--namespace", "k8s.io"];
    const imported = await Promise.all(runtimes.map((runtime) => must([...ctr(runtime), "images", "list", "--quiet"])));
    const available = Object.values(IMAGES).filter(({ files }) =>
        Object.values(files).every((program) => tools[program]),
    );
    for (const image of available) {
        const lacking = runtimes.filter((_, index) => !imported[index]!.split("\n").includes(image.name));
        if (lacking.length === 0) {
            continue;
        }
        const archive = path.join(home, "image.tar");
        await writeArchive(image, tools, archive);
        for (const runtime of lacking) {
            await must([...ctr(runtime), "images", "import", archive]);
        }
        fs.rmSync(archive);
    }
}

/** Writes an archive in the format of `docker save`: one layer, its configuration and a manifest. */
async function writeArchive(image: Image, tools: Record<string, string>, file: string): Promise<void> {
    const layer = await toBuffer((tar) => addFiles(tar, image, tools));
    const config = JSON.stringify({
        architecture: process.arch === "x64" ? "amd64" : process.arch,
        os: "linux",
        config: { Env: [PATH], ...(image.command && { Entrypoint: image.command }) },
        rootfs: { type: "layers", diff_ids: [`sha256:${sha256(layer)}`] },
    });
    const name = `${sha256(config)}.json`;
    const tags = [image.name, ...(image.aliases ?? []), `${MIRROR}/${image.name}`];
    const manifest = JSON.stringify([{ Config: name, RepoTags: tags, Layers: ["layer.tar"] }]);
    const archive = await toBuffer((tar) => {
        tar.entry({ name: "layer.tar" }, layer);
        tar.entry({ name }, config);
        tar.entry({ name: "manifest.json" }, manifest);
    });
    fs.writeFileSync(file, archive);
}

function addFiles(tar: Pack, { files, links = {}, isDynamic }: Image, tools: Record<string, string>): void {
    const programs = Object.entries(files).map(([file, tool]) => [file, tools[tool]!] as const);
    const own = isDynamic ? programs.flatMap(([, source]) => [...librariesOf(source)]) : [];
    const libraries = [...own, ...KUBECTL_NEEDS.map((file) => [file, file] as const)];
    const sources = new Map([...programs, ...libraries.map(([file, source]) => [file.slice(1), source] as const)]);
    const paths = [...sources.keys(), ...Object.keys(links), "tmp/x", "etc/x"];
    const directories = new Set(paths.flatMap((file) => parents(file)));
    [...directories].sort().forEach((directory) => {
        tar.entry({ name: `${directory}/`, type: "directory", mode: directory === "tmp" ? 0o1777 : 0o755 });
    });
    for (const [file, source] of sources) {
        tar.entry({ name: file, mode: 0o755 }, fs.readFileSync(source));
    }
    Object.entries(links).forEach(([name, linkname]) => tar.entry({ name, type: "symlink", linkname }));
}

/** "usr/local/bin/etcd": usr, usr/local, usr/local/bin. */
function parents(file: string): string[] {
    const parts = file.split("/").slice(0, -1);
    return parts.map((_, index) => parts.slice(0, index + 1).join("/"));
}

async function toBuffer(fill: (tar: Pack) => void): Promise<Buffer> {
    const tar = pack();
    fill(tar);
    tar.finalize();
    const parts: Buffer[] = [];
    for await (const part of tar) {
        parts.push(part as Buffer);
    }
    return Buffer.concat(parts);
}

const sha256 = (data: Buffer | string) => crypto.createHash("sha256").update(data).digest("hex");
