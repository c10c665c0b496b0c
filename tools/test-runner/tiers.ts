/** The tiers: their files, what they need, and the command line that runs them. */
import * as path from "path";

import { localClusterUnavailable } from "../dev-cluster/kubernetes";
import { sandboxCommand, sandboxUnavailable } from "./sandbox";
import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";
import { resolveTools } from "../toolchain";
import { azurite } from "../toolchain/azurite";
import { busyboxUnavailable, resolveBusybox } from "../toolchain/busybox";
import { clientPrograms } from "../toolchain/client-programs";
import { clusterTools } from "../toolchain/cluster";
import { certManagerDefinitions, prometheusOperatorDefinitions } from "../toolchain/definitions";
import { examplePrograms } from "../toolchain/example-programs";
import { programsUnavailable, systemTools } from "../toolchain/packages";
import { patroniEnvironment } from "../toolchain/patroni";
import { ADOPTED_ETCD, CHART_ETCDS, OTHER_ETCDS } from "../toolchain/pins";
import { chartEtcd, otherEtcd } from "../toolchain/recipes";
import { initializedProject, userProjects } from "../toolchain/user-projects";
import { installing, withTools } from "./environment";
import { mocha, testsOf } from "./mocha";
import { readResultKey } from "./results/key";
import { TestCluster } from "./test-cluster";
import type { Prepared, Request, Session, Tier } from "./tier";

const testFile = (name: string): string => path.join(CHECKOUT, "tests", `${name}.test.ts`);

/** An npm script that counts as one test. */
const command = (name: string): Tier => ({
    name,
    unavailable: () => undefined,
    open: () => ({
        prepare: async () => ({ argv: ["npm", "run", "--silent", name], env: process.env, isOneTest: true }),
    }),
});

export const lint = command("lint");
export const typecheck = command("typecheck");
export const tarball = command("package");

export const unit: Tier = {
    name: "unit",
    files: () => testsOf("unit"),
    unavailable: () => undefined,
    open: ({ grep }) => ({ prepare: async (files) => ({ argv: mocha(files, 120, grep), env: process.env }) }),
};

/** mocha in a sandbox of namespaces. */
function inSandbox(environment: () => Promise<NodeJS.ProcessEnv>, timeoutSeconds: number, grep?: string): Session {
    return {
        prepare: async (files) => ({
            argv: sandboxCommand(mocha(files, timeoutSeconds, grep)),
            env: await installing(environment),
        }),
    };
}

/** The environment of the function tests, which the mutation tests use too. */
export async function functionsEnvironment(): Promise<NodeJS.ProcessEnv> {
    return withTools({ ...(await systemTools(["unshare"])), ...(await resolveBusybox()) });
}

/** Single functions of the scripts, and static checks of their text. */
export const functions: Tier = {
    name: "functions",
    files: () => testsOf("functions"),
    unavailable: () => sandboxUnavailable() ?? busyboxUnavailable(),
    open: ({ grep }) => inSandbox(functionsEnvironment, 120, grep),
};

/** The checker is built with Go, and Kubernetes comes in archives. */
const scriptsUnavailable = (): string | undefined =>
    sandboxUnavailable() ?? busyboxUnavailable() ?? programsUnavailable(["go", "unzip", "zstd"]);

const ETCD_AND_API = ["etcd", "etcdctl", "etcdutl", "kubernetes"];

/** Simulated pods share one resident kubectl, because starting kubectl costs more than its requests do. */
const SANDBOXED = [...ETCD_AND_API, "resident-kubectl"];

/** The backup client and an S3 server. */
const STORE = ["rclone", "versitygw"];

/** etcd 3.5 is the last minor version with the v2 API. */
const SCRIPTS = [...SANDBOXED, ...STORE, "judge", otherEtcd("3.5")];

async function scriptsEnvironment(): Promise<NodeJS.ProcessEnv> {
    return withTools(await resolveTools(SCRIPTS), await functionsEnvironment());
}

export const scripts: Tier = {
    name: "scripts",
    tools: SCRIPTS,
    files: () => testsOf("scripts"),
    unavailable: scriptsUnavailable,
    open: ({ grep }) => inSandbox(scriptsEnvironment, 900, grep),
};

const ARCHIVE = [...SCRIPTS, otherEtcd("3.4"), otherEtcd("3.6")];

/** The archiver and the replay, with every etcd version that they support. */
export const archive: Tier = {
    name: "archive",
    tools: ARCHIVE,
    files: () => testsOf("archive"),
    unavailable: scriptsUnavailable,
    open: ({ grep }) =>
        inSandbox(
            async () =>
                withTools(
                    { ...(await resolveTools(ARCHIVE)), ...(await systemTools(["luajit"])) },
                    await functionsEnvironment(),
                ),
            900,
            grep,
        ),
};

/** The named files of tests/scripts. */
export function coreScripts(names: string[]): Tier {
    const files = (): string[] => names.map((name) => testFile(`scripts/${name}`));
    return { ...scripts, name: "core-scripts", files };
}

/** A benchmark of tests/bench, in the sandbox of the script tests. */
export function benchmark(name: string, settings: NodeJS.ProcessEnv, grep?: string): Promise<Prepared> {
    const environment = async (): Promise<NodeJS.ProcessEnv> => ({ ...(await scriptsEnvironment()), ...settings });
    return inSandbox(environment, 0, grep).prepare([testFile(`bench/${name}`)]);
}

/**
 * Long suites are short of CPU, not of memory, so Go collects garbage less often and uses one thread. The same commands
 * run thousands of times, so sampling a few command lines for leaked passwords still covers them all.
 */
const LEAN = { GOGC: "400", GOMAXPROCS: "1", LEAK_WATCH_SHARE: "0.01" };

async function leanEnvironment(settings: NodeJS.ProcessEnv): Promise<NodeJS.ProcessEnv> {
    return { ...withTools(await resolveTools(SANDBOXED), await functionsEnvironment()), ...LEAN, ...settings };
}

/** Lets a long suite store its results. The key is computed here, before the run adds variables that differ each time. */
export const resumable = (suite: string, env: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv => ({
    RESULTS_KEY: readResultKey({ ...process.env, ...env })(suite, testsOf(`chaos/${suite}`)),
});

/** SIGKILL at every point of the scripts when run by name; otherwise at a sample of the points. */
export const interruptions: Tier = {
    name: "interruptions",
    tools: SANDBOXED,
    files: () => testsOf("chaos/interruptions"),
    unavailable: scriptsUnavailable,
    open: ({ grep, byName }) => {
        // mocha's --grep cannot select these tests: they are known only after the scripts have run once without a kill.
        const settings = byName
            ? { INTERRUPTIONS: "all", INTERRUPTIONS_GREP: grep ?? "", ...resumable("interruptions") }
            : {};
        return inSandbox(() => leanEnvironment(settings), 900);
    },
};

/** Random fault sequences against the scripts, as `settings` (tests/chaos/explore/settings.ts) describes them. */
export function exploration(settings: NodeJS.ProcessEnv): Promise<Prepared> {
    return inSandbox(() => leanEnvironment(settings), 0).prepare(testsOf("chaos/explore"));
}

/** Without settings, the explorer runs a fixed sample. */
export const explore: Tier = {
    name: "explore",
    tools: SANDBOXED,
    files: () => testsOf("chaos/explore"),
    unavailable: scriptsUnavailable,
    open: () => inSandbox(() => leanEnvironment({}), 0),
};

/** What the local cluster and every test on it need from the toolchain. */
const KUBERNETES = [...ETCD_AND_API, "judge", "pulumi", "coredns", "volume-driver", ...STORE];

/** Tests of the local cluster and its commands. The sandbox hides other lanes from their checks for leftovers. */
export const tools: Tier = {
    name: "tools",
    tools: KUBERNETES,
    files: () => testsOf("e2e/tools"),
    unavailable: localClusterUnavailable,
    open: ({ grep }) => {
        const place = new TestCluster("tools-test");
        return {
            prepare: async (files) => ({
                argv: sandboxCommand(mocha(files, 1800, grep)),
                env: { ...withTools(await installing(clusterTools)), TEST_WORK: await place.workDirectory() },
            }),
            cleanUp: () => place.remove(),
        };
    },
};

interface Extras {
    programs?: Record<string, string>;
    env?: NodeJS.ProcessEnv;
}

interface ClusterOptions {
    nodes: 1 | 3;
    /** Programs of the toolchain, besides KUBERNETES. */
    tools?: string[];
    /** Fetches whatever else the tests need. They cannot do that themselves: the cluster's network has no way out. */
    extras?(request: Request, work: string): Promise<Extras>;
    /** mocha's timeout for one test; 0 for none. */
    timeoutSeconds?: number;
}

/** The cluster tiers whose tests are not in tests/e2e/NAME. */
const DIRECTORIES: Record<string, string> = {
    faults: "chaos/faults",
    cancel: "chaos/cancel",
    commands: "chaos/commands",
};

/** A tier that runs on a local cluster of its own. */
function onCluster(name: string, { nodes, tools = [], extras, timeoutSeconds = 1800 }: ClusterOptions): Tier {
    const needed = [...new Set([...KUBERNETES, ...tools])];
    const start = async (local: TestCluster, request: Request): Promise<Prepared> => {
        const { programs, env } = await installing(async () => {
            const more = await extras?.(request, await local.workDirectory());
            const common = { ...(await clusterTools()), ...(await resolveTools(needed)) };
            return { programs: { ...common, ...more?.programs }, env: more?.env };
        });
        const entry = await local.start(nodes, programs);
        return { argv: entry.argv, env: { ...entry.env, ...env } };
    };
    return {
        name,
        tools: needed,
        files: () => testsOf(DIRECTORIES[name] ?? `e2e/${name}`),
        unavailable: localClusterUnavailable,
        open: (request) => {
            const local = new TestCluster(name);
            let started: Promise<Prepared> | undefined;
            return {
                prepare: async (files) => {
                    const { argv, env } = await (started ??= start(local, request));
                    return { argv: [...argv, ...mocha(files, timeoutSeconds, request.grep)], env };
                },
                cleanUp: () => local.remove(),
            };
        },
    };
}

/** A one-node cluster tier that also has the cert-manager CRDs. */
function onOneNode(name: string, tools: string[] = [], more?: () => Promise<Extras>): Tier {
    const extras = async (): Promise<Extras> => {
        const { programs, env } = (await more?.()) ?? {};
        return { programs, env: { TEST_CERT_MANAGER: await certManagerDefinitions(), ...env } };
    };
    return onCluster(name, { nodes: 1, tools, extras });
}

export const journey = onCluster("journey", { nodes: 3 });
export const upgrade = onCluster("upgrade", { nodes: 3, tools: [otherEtcd("3.6")] });
export const availability = onCluster("availability", { nodes: 3 });
export const cluster = onOneNode("cluster", ["kube-network-policies", otherEtcd("3.6")], async () => ({
    env: { TEST_PROMETHEUS_OPERATOR: await prometheusOperatorDefinitions() },
}));
export const plugins = onOneNode("plugins");

export const drills = onOneNode("drills", [ADOPTED_ETCD, ...Object.keys(OTHER_ETCDS)].map(otherEtcd), async () => ({
    programs: await systemTools(["prometheus"]),
    env: { TEST_AZURITE: await azurite(), TEST_PROMETHEUS_OPERATOR: await prometheusOperatorDefinitions() },
}));

const MIGRATION = [otherEtcd("3.5"), otherEtcd("3.6"), ...CHART_ETCDS.map(chartEtcd)];

/** `etcd-cluster migrate from`, with the etcd versions of the Bitnami chart. */
export const migration = onCluster("migration", { nodes: 1, tools: MIGRATION });

export const examples = onOneNode("examples", ["pulumi-yaml"], async () => ({
    env: { TEST_EXAMPLES: await examplePrograms(), TEST_USER_PROJECTS: await userProjects() },
}));

/** A user's own Pulumi project. */
export const project = onCluster("project", {
    nodes: 1,
    tools: [...MIGRATION, "pulumi-yaml"],
    extras: async (_, work) => ({
        env: {
            TEST_INITIALIZED: await initializedProject(work),
            TEST_PROMETHEUS_OPERATOR: await prometheusOperatorDefinitions(),
        },
    }),
});

export const clients = onOneNode("clients", [], async () => {
    await patroniEnvironment();
    return { env: { TEST_CLIENTS: await clientPrograms() } };
});

/** Each command of `etcd-cluster` that changes something, under faults. */
export const commands = onCluster("commands", { nodes: 1, tools: MIGRATION, timeoutSeconds: 0 });

/** `pulumi up`, killed at many moments. */
export const cancel = onCluster("cancel", { nodes: 1 });

/** A benchmark on three nodes. */
export function clusterBenchmark(name: string, env: NodeJS.ProcessEnv): Tier {
    const extras = async (_: Request, work: string): Promise<Extras> => ({
        env: ["commands", "restore", "growth"].includes(name)
            ? { ...env, TEST_INITIALIZED: await initializedProject(work) }
            : env,
    });
    return {
        ...onCluster("bench", { nodes: 3, tools: ["benchmark"], extras, timeoutSeconds: 0 }),
        files: () => [testFile(name === "performance" ? "bench/performance/performance" : `bench/cluster/${name}`)],
    };
}

/** The cases that upgrade etcd, as `--only` spells them. */
const UPGRADES = [" 34: ", " 34b: "];

/** The other etcd versions, if a selected case needs them and they can be built. */
async function otherEtcds(grep: string | undefined): Promise<Record<string, string>> {
    if (grep !== undefined && !UPGRADES.some((id) => new RegExp(grep).test(id))) {
        return {};
    }
    try {
        return await resolveTools(Object.keys(OTHER_ETCDS).map(otherEtcd));
    } catch (error) {
        say(`- cases 34 and 34b cannot run: ${(error as Error).message.split("\n")[0]}`);
        return {};
    }
}

/** A case that is selected with `grep` runs even if an earlier run has recorded its result. */
async function wholeMatrix(grep: string | undefined): Promise<Extras> {
    const programs = await otherEtcds(grep);
    const env = {
        ...resumable("faults"),
        FAULTS: "all",
        FAULTS_AGAIN: grep === undefined ? "" : "yes",
        TEST_OTHER_ETCDS: Object.keys(programs).length > 0 ? "yes" : "",
    };
    return { programs, env };
}

/** The whole fault matrix when run by name; otherwise its core. */
export const faults = onCluster("faults", {
    nodes: 3,
    tools: [otherEtcd("3.6")],
    extras: async ({ grep, byName }) => (byName ? wholeMatrix(grep) : {}),
});
