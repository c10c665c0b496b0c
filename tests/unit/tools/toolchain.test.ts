// Finding, downloading and locking tools, with a fake download site on loopback and a temporary cache.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "child_process";
import * as crypto from "crypto";
import { once } from "events";
import * as fs from "fs";
import * as http from "http";
import type { AddressInfo } from "net";
import * as os from "os";
import * as path from "path";
import { setTimeout as sleep } from "timers/promises";

import { isSupportedVersion, versionOfImage } from "../../../components/etcd-cluster/settings/formats/versions";
import { IMAGES, otherTag } from "../../../tools/dev-cluster/kubernetes/images";
import { withLock } from "../../../tools/support/lock";
import { hashOfSource } from "../../../tools/toolchain/checkout";
import { download, isKnownUnreachable } from "../../../tools/toolchain/download";
import { pulumiEnvironment } from "../../../tools/toolchain/pulumi";
import { OTHER_ETCDS } from "../../../tools/toolchain/pins";
import { atLeast, otherEtcd, RECIPES } from "../../../tools/toolchain/recipes";

let directory: string;
const { PULUMI_ETCD_CACHE } = process.env;

beforeEach(() => {
    directory = fs.mkdtempSync(path.join(os.tmpdir(), "toolchain-"));
    process.env.PULUMI_ETCD_CACHE = path.join(directory, "cache");
});

afterEach(() => {
    fs.rmSync(directory, { recursive: true, force: true });
    delete process.env.PULUMI_ETCD_CACHE;
    Object.assign(process.env, PULUMI_ETCD_CACHE && { PULUMI_ETCD_CACHE });
});

const sha256 = (data: Buffer) => crypto.createHash("sha256").update(data).digest("hex");

/** An archive in Pulumi's layout, with a program, its helper and a file of no use. */
function archive(): Buffer {
    const content = path.join(directory, "content/pulumi");
    fs.mkdirSync(content, { recursive: true });
    for (const name of ["pulumi", "pulumi-language-nodejs", "README"]) {
        fs.writeFileSync(path.join(content, name), "#!/bin/sh\n", { mode: 0o755 });
    }
    return execFileSync("tar", ["-cz", "-C", path.dirname(content), "pulumi"]);
}

/** Downloads from a site that serves the archive, and the checksum that `sum` returns. Returns the installed files. */
async function installed(sum: (archive: Buffer) => string, isPinned = false): Promise<string[] | false> {
    const body = archive();
    const server = http.createServer((request, response) => {
        response.end(request.url === "/sums" ? `${"0".repeat(64)}  other\n${sum(body)}  p.tar.gz\n` : body);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const checksum = isPinned ? { sha256: sum(body) } : { checksums: `${base}/sums` };
    const target = path.join(directory, "tools/pulumi-1.2.3");
    const archives = [{ url: `${base}/p.tar.gz`, ...checksum }];
    return (await download(archives, ["pulumi"], target).finally(() => server.close())) && fs.readdirSync(target);
}

describe("the download of a tool", () => {
    for (const [kind, isPinned] of [
        ["published", false],
        ["pinned", true],
    ] as const) {
        it(`unpacks the programs of an archive with the ${kind} checksum`, async () => {
            assert.deepEqual(await installed(sha256, isPinned), ["pulumi", "pulumi-language-nodejs"]);
        });

        it(`refuses an archive without the ${kind} checksum, and leaves no files`, async () => {
            await assert.rejects(
                installed(() => "f".repeat(64), isPinned),
                /does not match its published checksum/,
            );
            assert.deepEqual(fs.readdirSync(path.join(directory, "tools")), []);
        });
    }

    it("installs a bare program under its plain name, with a checksum file that names no file", async () => {
        const body = Buffer.from("#!/bin/sh\necho ran\n");
        const server = http.createServer(({ url }, response) => response.end(url === "/sum" ? sha256(body) : body));
        await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
        const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
        const archives = [{ url: `${base}/kind-linux-amd64`, checksums: `${base}/sum` }];
        await download(archives, ["kind"], path.join(directory, "bin")).finally(() => server.close());
        assert.equal(execFileSync(path.join(directory, "bin/kind"), { encoding: "utf8" }), "ran\n");
    });

    it("gives up when the site is unreachable, and remembers that", async () => {
        const server = http.createServer((request) => request.destroy()).unref();
        await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
        const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/p.tar.gz`;
        assert.equal(isKnownUnreachable("127.0.0.1"), false);
        assert.equal(await download([{ url, checksums: url }], ["pulumi"], path.join(directory, "p")), false);
        server.close();
        assert.equal(isKnownUnreachable("127.0.0.1"), true);
    });
});

/** The environment for `pulumi` when downloads fail and these directories are on PATH, and the messages printed. */
async function offline(...directories: string[]): Promise<{ env: NodeJS.ProcessEnv; output: string }> {
    const { PATH } = process.env;
    const { write } = process.stderr;
    const program = path.join(directory, "pulumi");
    const script = `#!/bin/sh
        if [ "$1" = version ]; then echo v3.999.0; exit; fi
        echo "no such host" >&2; exit 1`;
    fs.writeFileSync(program, script, { mode: 0o755 });
    let output = "";
    try {
        process.env.PATH = [directory, ...directories, "/usr/bin:/bin"].join(":");
        Object.assign(process.stderr, { write: (text: string) => (output += text) });
        const env = await pulumiEnvironment(path.join(directory, "state"), path.join(directory, "passphrase"));
        return { env, output };
    } finally {
        process.env.PATH = PATH;
        Object.assign(process.stderr, { write });
    }
}

describe("the download of a provider", () => {
    it("is announced before it starts, because it may be slow", async () => {
        const { output } = await offline();
        assert.match(output, /^- fetching the official provider kubernetes .*\n- cannot fetch .*: no such host$/m);
        // The other providers are not tried, because the site is then known to be unreachable.
        assert.equal(output.match(/fetching/g)?.length, 1);
    });
});

describe("stand-ins", () => {
    /** Creates a directory for PATH that contains an empty program with this name. */
    function directoryWith(provider: string, ...parts: string[]): string {
        const created = path.join(directory, ...parts);
        fs.mkdirSync(created, { recursive: true });
        fs.writeFileSync(path.join(created, provider), "", { mode: 0o755 });
        return created;
    }

    it("replace the programs that are not on PATH, ignoring older stand-ins there", async () => {
        const official = directoryWith("pulumi-resource-random", "official");
        const before = directoryWith("pulumi-resource-tls", "cache/stand-ins/before");
        const { env } = await offline(official, before);
        const [first] = env.PATH!.split(":");
        assert.deepEqual(fs.readdirSync(first!).sort(), [
            "pulumi-language-nodejs",
            "pulumi-resource-kubernetes",
            "pulumi-resource-tls",
        ]);
    });
});

describe("a program on PATH", () => {
    it("is used only if its version is suitable", () => {
        const accepts = (name: string, printed: string) => RECIPES[name]!.accepts!(printed);
        assert.ok(accepts("pulumi", "v3.999.0"));
        assert.ok(accepts("pulumi", "v4.0.0"));
        assert.ok(!accepts("pulumi", "v3.99.0"));
        assert.ok(accepts("kubernetes", "Kubernetes v1.34.3"));
        assert.ok(accepts("kubernetes", "Client Version: v1.34.3\nKustomize Version: v5.7.1"));
        assert.ok(!accepts("kubernetes", "Client Version: v1.32.4"));
        assert.ok(!accepts("etcd", "etcd Version: 3.6.1"));
        assert.ok(!accepts("etcd", "etcd Version: 13.6.16"));
        assert.ok(atLeast("1.10.0", "1.9.9") && !atLeast("1.9.9", "1.10.0") && atLeast("1.2.3", "1.2.3"));
    });
});

describe("a program built from the checkout", () => {
    it("gets a new version whenever its source changes", () => {
        const source = path.join(directory, "source");
        const write = (name: string, text: string) => {
            fs.mkdirSync(path.dirname(path.join(source, name)), { recursive: true });
            fs.writeFileSync(path.join(source, name), text);
            return hashOfSource(source);
        };
        const hashes = [
            write("go.mod", "module a"),
            write("main.go", "package main"),
            write("main.go", "package  main"),
            write("part/part.go", "package part"),
            write("go.sum", ""),
        ];
        assert.equal(new Set(hashes).size, hashes.length);
        assert.equal(write("README.md", "not source"), hashes.pop());
        assert.match(RECIPES.judge!.version, /^[0-9a-f]{12}$/);
    });
});

describe("etcd in other versions", () => {
    it("has an image with its recipe's programs, whose tag shows no unsupported version", () => {
        for (const version of Object.keys(OTHER_ETCDS)) {
            const { name, files } = IMAGES[otherTag(version)]!;
            const recipe = RECIPES[otherEtcd(version)]!;
            assert.deepEqual(Object.values(files).sort(), Object.keys(recipe.programs).sort());
            assert.equal(recipe.version, version);
            assert.equal(versionOfImage(name) !== undefined, isSupportedVersion(version), name);
        }
    });
});

describe("a lock", () => {
    it("admits one holder at a time", async () => {
        const file = path.join(directory, "lock");
        let inside = 0;
        const enter = () =>
            withLock(file, "the test", async () => {
                assert.equal(++inside, 1);
                await sleep(20);
                inside--;
            });
        await Promise.all([enter(), enter()]);
        assert.deepEqual(fs.readdirSync(directory), []);
    });

    it("is taken over from a killed process", async () => {
        const file = path.join(directory, "lock");
        const program = `require("./tools/support/lock").withLock(process.argv[1], "the test", () =>
            new Promise(() => setInterval(() => console.log("locked"), 100)))`;
        const other = spawn(process.execPath, ["--require", "tsx/cjs", "--eval", program, file]);
        let entered = false;
        let waiting: Promise<void>;
        try {
            await once(other.stdout, "data");
            waiting = withLock(file, "the test", async () => void (entered = true));
            await sleep(400);
            assert.equal(entered, false, "entered while the owner was alive");
        } finally {
            other.kill("SIGKILL");
        }
        await once(other, "exit");
        // Saves the wait until the lock is stale.
        fs.utimesSync(`${file}.locked`, 0, 0);
        await waiting;
    });
});
