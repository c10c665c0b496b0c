/**
 * Downloads published binaries and checks their SHA-256. If the site is unreachable, the attempt fails within seconds and
 * is remembered for some hours.
 */
import * as crypto from "crypto";
import * as fs from "fs";
import * as path from "path";

import { must } from "../support/run";
import { cacheDirectory } from "../support/paths";
import { say, step, type Report } from "../support/progress";
import { explainFailure, httpProxyFor, request } from "./fetch";
import { systemTools } from "./packages";

const REMEMBER_MS = 6 * 3600_000;
const RETRY = "If this stops the command, run it again, or download the program yourself and put it on PATH.";

/** The file that records a failure. A failure with another proxy, or with none, says nothing about the current one. */
function recordOf(site: string): string {
    const proxy = httpProxyFor(`https://${site}`);
    return cacheDirectory("unreachable", proxy ? `${site} through ${proxy.host}` : site);
}

/** Whether `site` was recently unreachable. */
export function isKnownUnreachable(site: string): boolean {
    const file = recordOf(site);
    return fs.existsSync(file) && Date.now() - fs.statSync(file).mtimeMs < REMEMBER_MS;
}

export function rememberUnreachable(site: string): void {
    fs.mkdirSync(cacheDirectory("unreachable"), { recursive: true });
    fs.writeFileSync(recordOf(site), "");
}

/** A program or a .tar.gz, .zip or .conda file, with its checksum or the URL of a file in the format of sha256sum. */
export type Archive = { url: string } & ({ sha256: string } | { checksums: string });

/**
 * Puts the archives' programs into `directory`, together with their helpers, such as `pulumi-language-nodejs`. Returns
 * false if there is no archive or a site is unreachable. Throws if a checksum is wrong.
 */
export async function download(archives: Archive[], programs: string[], directory: string): Promise<boolean> {
    const sites = archives.map(({ url }) => new URL(url).hostname);
    if (archives.length === 0) {
        return false;
    }
    const work = `${directory}.downloading`;
    fs.rmSync(work, { recursive: true, force: true });
    fs.mkdirSync(path.join(work, "unpacked"), { recursive: true });
    try {
        for (const [index, archive] of archives.entries()) {
            const name = path.posix.basename(archive.url);
            const fetched = await step(`downloading ${name} from ${sites[index]}`, (report) =>
                fetchArchive(archive, report).catch((error: Error) =>
                    say(`  ${explainFailure(archive.url, error)}\n  ${RETRY}`),
                ),
            );
            if (!fetched) {
                rememberUnreachable(sites[index]!);
                return false;
            }
            verify(fetched.content, fetched.checksums, name);
            if (path.extname(name) === "") {
                fs.writeFileSync(path.join(work, "unpacked", programs[0]!), fetched.content, { mode: 0o755 });
            } else {
                fs.writeFileSync(path.join(work, name), fetched.content);
                await unpack(path.join(work, name), path.join(work, "unpacked"));
            }
        }
        gather(path.join(work, "unpacked"), programs, path.join(work, "bin"));
        fs.renameSync(path.join(work, "bin"), directory);
        return true;
    } finally {
        fs.rmSync(work, { recursive: true, force: true });
    }
}

async function fetchArchive(archive: Archive, report: Report): Promise<{ content: Buffer; checksums: string }> {
    const checksums = "sha256" in archive ? archive.sha256 : await (await request(archive.checksums)).text();
    const response = await request(archive.url);
    const total = Number(response.headers.get("content-length"));
    const parts: Uint8Array[] = [];
    let size = 0;
    for await (const part of response.body as unknown as AsyncIterable<Uint8Array>) {
        parts.push(part);
        size += part.length;
        report(`${size >> 20} of ${total >> 20} MiB`);
    }
    return { content: Buffer.concat(parts), checksums };
}

function verify(archive: Buffer, checksums: string, name: string): void {
    const sum = crypto.createHash("sha256").update(archive).digest("hex");
    if (!checksums.split("\n").some((line) => [sum, `${sum}  ${name}`].includes(line.trim()))) {
        throw new Error(`${name} does not match its published checksum. Nothing was installed.`);
    }
}

async function unpack(file: string, directory: string): Promise<void> {
    if (/\.t?gz$/.test(file)) {
        await must(["tar", "-xzf", file, "-C", directory]);
        return;
    }
    const { unzip, zstd } = await systemTools(["unzip", "zstd"]);
    await must([unzip!, "-qo", file, "-d", directory]);
    // A conda package is a zip file around a tarball.
    if (file.endsWith(".conda")) {
        const tarball = path.join(directory, `pkg-${path.basename(file, ".conda")}.tar.zst`);
        await must(["tar", `--use-compress-program=${zstd}`, "-xf", tarball, "-C", directory]);
    }
}

function gather(unpacked: string, programs: string[], bin: string): void {
    fs.mkdirSync(bin);
    for (const entry of fs.readdirSync(unpacked, { recursive: true, withFileTypes: true })) {
        if (entry.isFile() && programs.some((each) => entry.name === each || entry.name.startsWith(`${each}-`))) {
            fs.renameSync(path.join(entry.parentPath, entry.name), path.join(bin, entry.name));
        }
    }
}
