// Stand-ins are bundled once, and again when a source changes. Older bundles keep working.
import assert from "node:assert/strict";
import { execFileSync, spawn, type ChildProcess } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import * as os from "os";
import * as path from "path";

import { STAND_INS, standIns } from "../../../tools/toolchain/stand-ins";

const PROGRAM = "pulumi-resource-random";
const { PULUMI_ETCD_CACHE } = process.env;
let directory: string;
let sources: string;

function write(file: string, text: string): void {
    const target = path.join(sources, file);
    fs.mkdirSync(path.dirname(target), { recursive: true });
    fs.writeFileSync(target, text);
}

const bundle = () => path.join(standIns([PROGRAM], sources), PROGRAM);
const outputOf = (program: string) => execFileSync(program, { encoding: "utf8" }).trim();

describe("a stand-in", () => {
    beforeEach(() => {
        directory = fs.mkdtempSync(path.join(os.tmpdir(), "stand-ins-"));
        sources = path.join(directory, "sources");
        process.env.PULUMI_ETCD_CACHE = path.join(directory, "cache");
    });

    afterEach(() => {
        fs.rmSync(directory, { recursive: true, force: true });
        delete process.env.PULUMI_ETCD_CACHE;
        Object.assign(process.env, PULUMI_ETCD_CACHE && { PULUMI_ETCD_CACHE });
    });

    it("is rebundled only when a source changes", () => {
        write("random/main.ts", `import { word } from "../shared/word"; console.log(word as string);`);
        write("shared/word.ts", `export const word: unknown = "one";`);
        const first = bundle();
        const stat = fs.statSync(first);
        assert.equal(bundle(), first);
        assert.deepEqual(fs.statSync(first), stat);
        write("shared/word.ts", `export const word: unknown = "two";`);
        assert.equal(outputOf(bundle()), "two");
        write("shared/word.ts", `export const word: unknown = "one";`);
        assert.equal(bundle(), first);
        assert.equal(outputOf(first), "one");
    });

    it("that fails to compile leaves no files, and the error names the line", () => {
        write("random/main.ts", `console.log(;`);
        assert.throws(bundle, /random\/main\.ts:1:12: ERROR/);
        assert.deepEqual(fs.readdirSync(path.join(directory, "cache/stand-ins")), []);
    });

    it("is alone in its directory, so that it hides no official program", () => {
        write("random/main.ts", "");
        write("tls/main.ts", "");
        assert.deepEqual(fs.readdirSync(path.dirname(bundle())), [PROGRAM]);
        const two = [PROGRAM, "pulumi-resource-tls"];
        assert.deepEqual(fs.readdirSync(standIns(two, sources)).sort(), two);
    });

    it("starts and prints its port for the engine", async () => {
        const bin = standIns(STAND_INS);
        const engine = net.createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
        await once(engine.unref(), "listening");
        const address = `127.0.0.1:${(engine.address() as net.AddressInfo).port}`;
        for (const program of STAND_INS) {
            const child = spawn(path.join(bin, program), [address], { stdio: ["ignore", "pipe", "inherit"] });
            try {
                assert.match(await firstOutput(child), /^\d+\n$/, program);
            } finally {
                child.kill();
            }
        }
        engine.close();
    });
});

/** The process's first output, or its exit code if it prints nothing. */
async function firstOutput(child: ChildProcess): Promise<string> {
    const [data] = (await Promise.race([once(child.stdout!, "data"), once(child, "exit")])) as [unknown];
    return String(data);
}
