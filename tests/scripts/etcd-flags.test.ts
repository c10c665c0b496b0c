// Checks the program's flag list against the etcd binary. Every flag in its help is either free for users to set or
// owned by the program, every free flag exists, and etcd starts with all free flags passed as the pods pass them.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { flagConflicts, flagProblem } from "../../components/etcd-cluster/settings/formats/flags";
import { flagVariables } from "../../components/etcd-cluster/resources/pods/variables";
import { waitFor } from "../support/shell/wait";
import { ALLOWED_FLAGS } from "../../components/etcd-cluster/settings/formats/flags-allowed";

const [, VERSION] = /etcd Version: (\S+)/.exec(execFileSync("etcd", ["--version"], { encoding: "utf8" }))!;
const LINE = VERSION!.split(".").slice(0, 2).join(".");
const UNKNOWN = flagProblem("no-such-flag", "", VERSION!);

/** A valid value for each flag, chosen by the end of its name. */
const VALUES: [end: RegExp, value: string][] = [
    [/^bcrypt-cost$/, "10"],
    [/^cipher-suites$/, "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"],
    [/^(cors|host-whitelist)$/, "*"],
    [/^election-timeout$/, "2000"],
    [/^heartbeat-interval$/, "200"],
    [/^log-level$/, "warn"],
    [/^logger$/, "zap"],
    [/^log-format$/, "json"],
    [/^max-(snapshots|wals)$/, "5"],
    [/^max-request-bytes$/, "3145728"],
    [/^metrics$/, "extensive"],
    [/^tls-(min|max)-version$/, "TLS1.2"],
    [/freelist-type$/, "map"],
    [/^feature-gates$/, "InitialCorruptCheck=true,CompactHashCheck=true"],
    [/tracing-address$/, "127.0.0.1:4317"],
    [/service-name$|instance-id$/, "etcd"],
    [/(interval|time|timeout|duration)$/, "10s"],
    [
        /^(experimental-)?enable-|tick-advance$|socket-reuse-address$|check-enabled$|shared-buffer$|on-defrag$|corrupt-check$/,
        "true",
    ],
    [/limit$|count$|ops$|entries$|streams$|megabytes$|rate$/, "1000"],
];

/**
 * Picks either the old or the new spelling of flags that were renamed or became feature gates. Each set gets its own
 * start.
 */
function flagsOf(old: boolean): Record<string, string> {
    const here = [...ALLOWED_FLAGS].filter(([, { lines }]) => lines.includes(LINE)).map(([name]) => name);
    const isOld = (name: string) => name.startsWith("experimental-");
    const hasNew = here.includes("feature-gates");
    const chosen = here.filter((name) =>
        old
            ? isOld(name) || !(here.includes(`experimental-${name}`) || name === "feature-gates")
            : !hasNew || !isOld(name),
    );
    // With tracing enabled, etcd waits a minute for a collector that does not exist.
    return Object.fromEntries(
        chosen
            .filter((name) => !name.endsWith("enable-distributed-tracing"))
            .map((name) => {
                const value = VALUES.find(([end]) => end.test(name))?.[1];
                assert.ok(value !== undefined, `no test value for ${name}`);
                return [name, value];
            }),
    );
}

/** Starts etcd with these flags as environment variables, waits until it is healthy, and returns its log. */
async function started(flags: Record<string, string>): Promise<string> {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-flags-"));
    const variables = flagVariables(flags) as { name: string; value: string }[];
    const env = { PATH: process.env.PATH, ...Object.fromEntries(variables.map(({ name, value }) => [name, value])) };
    const own = ["client", "peer"].map((kind, n) => `--listen-${kind}-urls=http://127.0.0.1:${24790 + n}`);
    const advertised = [
        "--advertise-client-urls=http://127.0.0.1:24790",
        "--initial-advertise-peer-urls=http://127.0.0.1:24791",
    ];
    const cluster = "--initial-cluster=default=http://127.0.0.1:24791";
    const etcd = spawn("etcd", [`--data-dir=${folder}/data`, cluster, ...own, ...advertised], { env });
    let said = "";
    for (const stream of [etcd.stdout, etcd.stderr]) {
        stream.on("data", (text: Buffer) => (said += String(text)));
    }
    const ended = new Promise<void>((resolve) => etcd.once("exit", () => resolve()));
    try {
        const health = () =>
            execFileSync("busybox", ["wget", "-qO-", "http://127.0.0.1:24790/health"], {
                encoding: "utf8",
                stdio: "pipe",
            });
        await waitFor("etcd to serve", () => etcd.exitCode !== null || /"health":"true"/.test(health()), {
            report: () => said,
        });
        assert.equal(etcd.exitCode, null, said);
    } finally {
        etcd.kill("SIGKILL");
        await ended;
        fs.rmSync(folder, { recursive: true, force: true });
    }
    return said;
}

describe("etcd flags", () => {
    it(`are all classified: each flag in the help is free or owned, and each free flag exists (${LINE})`, () => {
        const help = execFileSync("etcd", ["--help"], { encoding: "utf8", stdio: "pipe" });
        const named = [...help.matchAll(/^\s+--([a-z0-9-]+)/gm)].map(([, name]) => name!);
        assert.ok(named.length > 60);
        for (const name of named) {
            assert.notEqual(flagProblem(name, "\n", VERSION!), UNKNOWN, name);
        }
        const free = [...ALLOWED_FLAGS].filter(([, { lines }]) => lines.includes(LINE)).map(([name]) => name);
        const has = (name: string) => {
            try {
                execFileSync("etcd", [`--${name}=1`, "--version"], { stdio: ["ignore", "pipe", "pipe"] });
                return true;
            } catch (error) {
                return !/not defined|unknown flag/.test(String((error as { stderr: Buffer }).stderr));
            }
        };
        assert.deepEqual(
            free.filter((name) => !has(name)),
            [],
        );
        const others = [...ALLOWED_FLAGS].filter(([, { lines }]) => !lines.includes(LINE)).map(([name]) => name);
        const left = LINE === "3.4" ? ["enable-pprof"] : [];
        assert.deepEqual(others.filter(has), left);
    });

    for (const old of [false, true]) {
        it(`are accepted all at once, ${old ? "under their old names" : "under their current names"}`, async () => {
            const flags = flagsOf(old);
            for (const [name, value] of Object.entries(flags)) {
                assert.equal(flagProblem(name, value, VERSION!), undefined, name);
            }
            assert.deepEqual(flagConflicts(flags, true), []);
            const said = await started(flags);
            assert.doesNotMatch(said, /unrecognized environment variable/);
        });
    }
});
