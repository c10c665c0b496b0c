/**
 * Downloads the published archive of the Pulumi CLI. If the site is unreachable, the attempt fails within seconds and
 * is not repeated for some hours.
 */
import * as crypto from "crypto";
import * as fs from "fs";
import * as path from "path";

import { must } from "../support/run";
import { cacheDirectory } from "../support/paths";
import { step } from "../support/progress";

const TIMEOUT_MS = 8_000;
const REMEMBER_MS = 6 * 3600_000;

/** Whether `site` was recently unreachable. */
export function isKnownUnreachable(site: string): boolean {
    const file = cacheDirectory("unreachable", site);
    return fs.existsSync(file) && Date.now() - fs.statSync(file).mtimeMs < REMEMBER_MS;
}

export function rememberUnreachable(site: string): void {
    fs.mkdirSync(cacheDirectory("unreachable"), { recursive: true });
    fs.writeFileSync(cacheDirectory("unreachable", site), "");
}

/** The URLs of the CLI's archives and checksums. */
export const PULUMI_SITES = {
    archive: (version: string, file: string) =>
        `https://get.pulumi.com/releases/sdk/${file.replace("@", `v${version}`)}`,
    checksums: (version: string) =>
        `https://github.com/pulumi/pulumi/releases/download/v${version}/pulumi-${version}-checksums.txt`,
};

/**
 * Downloads the CLI and its language hosts into `directory`. Returns false if a site is unreachable. Throws if the
 * checksum is wrong.
 */
export async function downloadPulumi(version: string, directory: string, sites = PULUMI_SITES): Promise<boolean> {
    const name = archiveName();
    const url = sites.archive(version, name);
    const site = new URL(url).hostname;
    if (isKnownUnreachable(site)) {
        return false;
    }
    return step(`downloading the Pulumi CLI ${version} from ${site}`, async (report) => {
        const fetched = await fetchBoth(url, sites.checksums(version), report).catch(() => undefined);
        if (!fetched) {
            rememberUnreachable(site);
            return false;
        }
        verify(fetched.archive, fetched.checksums, name.replace("@", `v${version}`));
        await unpack(fetched.archive, directory);
        return true;
    });
}

/** The archive's name, with @ in place of the version. */
function archiveName(): string {
    return `pulumi-@-${process.platform}-${process.arch}.tar.gz`;
}

async function fetchBoth(archive: string, checksums: string, report: (text: string) => void) {
    const sums = await (await request(checksums)).text();
    const response = await request(archive);
    const total = Number(response.headers.get("content-length"));
    const parts: Uint8Array[] = [];
    let size = 0;
    for await (const part of response.body as unknown as AsyncIterable<Uint8Array>) {
        parts.push(part);
        size += part.length;
        report(`${size >> 20} of ${total >> 20} MiB`);
    }
    return { archive: Buffer.concat(parts), checksums: sums };
}

/** Fetches `url`. The timeout covers only the response headers. */
async function request(url: string): Promise<Response> {
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(), TIMEOUT_MS);
    try {
        const response = await fetch(url, { signal: abort.signal });
        if (!response.ok || !response.body) {
            throw new Error(`${url} answered ${response.status}`);
        }
        return response;
    } finally {
        clearTimeout(timer);
    }
}

function verify(archive: Buffer, checksums: string, name: string): void {
    const sum = crypto.createHash("sha256").update(archive).digest("hex");
    if (!checksums.split("\n").some((line) => line.trim() === `${sum}  ${name}`)) {
        throw new Error(`${name} does not match its published checksum. Nothing was installed.`);
    }
}

async function unpack(archive: Buffer, directory: string): Promise<void> {
    const work = `${directory}.downloading`;
    fs.rmSync(work, { recursive: true, force: true });
    fs.mkdirSync(work, { recursive: true });
    const file = path.join(work, "archive.tar.gz");
    fs.writeFileSync(file, archive);
    await must(["tar", "-xzf", file, "-C", work, "--strip-components=1"]);
    fs.rmSync(file);
    fs.renameSync(work, directory);
}
