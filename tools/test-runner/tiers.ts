/** The tiers: what each needs, and the command line that runs it. */
import * as fs from "fs";
import * as path from "path";

import { localClusterUnavailable, startLocalCluster, stopLocalCluster } from "../local-cluster";
import { sandboxCommand, sandboxUnavailable } from "../../tests/support/scripts-sandbox";
import { withLock } from "../support/lock";
import { cacheFolder } from "../support/paths";
import { say } from "../support/progress";
import { resolveTools } from "../toolchain";
import { azurite } from "../toolchain/azurite";
import { clientPrograms } from "../toolchain/client-programs";
import { clusterTools } from "../toolchain/cluster";
import { certManagerDefinitions, prometheusOperatorDefinitions } from "../toolchain/definitions";
import { examplePrograms } from "../toolchain/example-programs";
import { systemTools } from "../toolchain/packages";
import { ADOPTED_ETCD, OTHER_ETCDS } from "../toolchain/pins";
import { pulumiEnvironment } from "../toolchain/pulumi";
import { otherEtcd } from "../toolchain/recipes";
import { functionTests, mocha, shares, scriptTests, testsOf } from "./mocha";
import type { Prepared, Tier } from "./tier";
import { inTurn } from "./turns";

/** Folders of tools in front of PATH. */
function withTools(tools: Record<string, string>, env = process.env): NodeJS.ProcessEnv {
    const folders = [...new Set(Object.values(tools).map((file) => path.dirname(file)))];
    return { ...env, PATH: [...folders, env.PATH].join(":") };
}

/** A command that is one test. */
const command = (name: string): Tier => ({
    name,
    unavailable: () => undefined,
    prepare: async () => ({ argv: ["npm", "run", "--silent", name], env: process.env, isOneTest: true }),
});

export const lint = command("lint");
export const typecheck = command("typecheck");

export const unit: Tier = {
    name: "unit",
    unavailable: () => undefined,
    prepare: async (grep) => ({ argv: mocha(testsOf("unit", "component"), 120, grep), env: process.env }),
};

/** What tests of functions run with, also against broken scripts. */
export const functionsEnvironment = async () => withTools(await systemTools(["busybox", "unshare", "shellcheck"]));

/** Functions of the scripts, one by one, and what is told from their text alone. */
export const functions: Tier = {
    name: "functions",
    unavailable: sandboxUnavailable,
    prepare: async (grep) => ({
        argv: sandboxCommand(mocha(functionTests(), 120, grep)),
        env: await functionsEnvironment(),
    }),
};

const ETCD_AND_API = ["etcd", "etcdctl", "etcdutl", "kubernetes"];

/** Where pods are played, kubectl stays in one process for all: its start costs more than what it is asked. */
const SANDBOXED = [...ETCD_AND_API, "resident-kubectl"];

/** What backups are sent with, and to. */
const STORE = ["rclone", "versitygw"];

/** What the script tests run with. The last minor with the API of version 2 is one of them. */
const SCRIPTS = [...SANDBOXED, ...STORE, "judge", otherEtcd("3.5")];

/** The same as an environment. */
async function scriptsEnvironment(): Promise<NodeJS.ProcessEnv> {
    return withTools(await resolveTools(SCRIPTS), await functionsEnvironment());
}

export const scripts: Tier = {
    name: "scripts",
    tools: SCRIPTS,
    unavailable: sandboxUnavailable,
    prepare: async (grep, byName) => {
        const env = await scriptsEnvironment();
        const all = [...scriptTests(), ...testsOf("harness")];
        return shares(byName ? all : inTurn("scripts", all), 2).map((files) => ({
            argv: sandboxCommand(mocha(files, 900, grep)),
            env,
        }));
    },
};

/** No tier: figures of one machine, made when asked for. */
export async function benchmark(
    what: string,
    settings: NodeJS.ProcessEnv,
): Promise<{ argv: string[]; env: NodeJS.ProcessEnv }> {
    const files = testsOf("bench").filter((file) => path.basename(file) === `${what}.test.ts`);
    return {
        argv: sandboxCommand(mocha(files, 0, undefined)),
        env: { ...(await scriptsEnvironment()), ...settings },
    };
}

/**
 * Long runs take all that the processors have, and leave memory free. Go clears up its memory less often, and one thread at a time works. The same
 * commands come thousands of times, so fewer looks at command lines see them all.
 */
const LEAN = { GOGC: "400", GOMAXPROCS: "1", LEAK_WATCH_SHARE: "0.01" };

/** SIGKILL at every point of the scripts: a sample with everything else, all of it when asked for by name. */
export const interruptions: Tier = {
    name: "interruptions",
    tools: SANDBOXED,
    unavailable: sandboxUnavailable,
    prepare: async (grep, byName) => {
        const system = await systemTools(["busybox", "unshare"]);
        const made = await resolveTools(SANDBOXED);
        const all = { INTERRUPTIONS: "all", INTERRUPTIONS_GREP: grep ?? "" };
        return {
            // The tests are known once the scripts have run without a kill: mocha itself cannot choose among them.
            argv: sandboxCommand(mocha(testsOf("interruptions"), 900, undefined)),
            env: { ...withTools({ ...system, ...made }), ...LEAN, ...(byName ? all : {}) },
        };
    },
};

/** Random sequences against the scripts; without settings (tests/explore/settings.ts) a few fixed ones. */
export async function exploration(settings: NodeJS.ProcessEnv): Promise<Prepared> {
    const system = await systemTools(["busybox", "unshare"]);
    const made = await resolveTools(SANDBOXED);
    return {
        argv: sandboxCommand(mocha(testsOf("explore"), 0, undefined)),
        env: { ...withTools({ ...system, ...made }), ...LEAN, ...settings },
    };
}

/** The sample of them. */
export const explore: Tier = {
    name: "explore",
    tools: SANDBOXED,
    unavailable: sandboxUnavailable,
    prepare: () => exploration({}),
};

/** What it needs of the toolchain, with what the tests on it need. */
const KUBERNETES = [...ETCD_AND_API, "judge", "pulumi", "coredns", "local-path-provisioner"];

/** What a tier keeps while it runs on a Kubernetes of its own. */
const placeOf = (name: string) => ({ home: cacheFolder("clusters", name) });

/** A Kubernetes of its own, with the engine and the plugins, for mocha's command line. `programs`: for further images. */
async function onCluster(
    name: string,
    nodes: number,
    argv: string[],
    more: NodeJS.ProcessEnv = {},
    programs: Record<string, string> = {},
): Promise<Prepared> {
    const tools = { ...(await clusterTools()), ...(await resolveTools(["judge"])), ...programs };
    const progress = (line: string) => say(`  ${name}: ${line}`);
    // Tests begin on a cluster without a history.
    await removeCluster(name);
    const work = cacheFolder(name);
    fs.mkdirSync(work, { recursive: true });
    const passphrase = path.join(work, "passphrase");
    fs.writeFileSync(passphrase, "test");
    const env = withTools(tools, await pulumiEnvironment(path.join(work, "state"), passphrase));
    const { home } = placeOf(name);
    // One after the other: a start wants all of a small machine, and gives up when it has too little of it.
    const { kubeconfig, enter } = await withLock(cacheFolder("clusters", "starts"), "the start of a cluster", () =>
        startLocalCluster({ home, tools, nodes, progress }),
    );
    const test = { TEST_KUBECONFIG: kubeconfig, KUBECONFIG: kubeconfig, TEST_WORK: work, TEST_CLUSTER_HOME: home };
    return { argv: [...enter, ...argv], env: { ...env, ...test, ...more } };
}

async function removeCluster(name: string): Promise<void> {
    await stopLocalCluster(placeOf(name));
    fs.rmSync(cacheFolder(name), { recursive: true, force: true });
}

/**
 * The local cluster itself, and the commands that make one. In namespaces of their own, so that what these tests find on the machine
 * before and after is theirs, whatever runs beside them.
 */
export const tools: Tier = {
    name: "tools",
    tools: KUBERNETES,
    unavailable: localClusterUnavailable,
    prepare: async (grep) => {
        await removeTools();
        const work = cacheFolder("tools-test");
        fs.mkdirSync(work, { recursive: true });
        const env = withTools(await clusterTools(), { ...process.env, TEST_WORK: work });
        return { argv: sandboxCommand(mocha(testsOf("tools"), 1800, grep)), env };
    },
    cleanUp: removeTools,
};

/** The clusters that those tests make, should they not have come to their end. */
async function removeTools(): Promise<void> {
    const work = cacheFolder("tools-test");
    await stopLocalCluster({ home: path.join(work, "other-cluster") });
    await stopLocalCluster({ home: path.join(work, "cache/clusters/dev") });
    fs.rmSync(work, { recursive: true, force: true });
}

/** What only some tests need: programs of the system, and what is found by the environment. */
interface Others {
    programs?: Record<string, string>;
    env?: NodeJS.ProcessEnv;
}

/** The tests of one folder on a Kubernetes of one node, with what else of the toolchain they need, and of other things. */
const onOneNode = (name: string, more: string[] = [], others: () => Promise<Others> = async () => ({})): Tier => ({
    name,
    tools: [...KUBERNETES, ...more],
    unavailable: localClusterUnavailable,
    prepare: async (grep, byName) => {
        const all = testsOf(name);
        const files = byName ? all : inTurn(name, all);
        // Fetched here: inside, there is no way out.
        const { programs, env } = await others();
        const definitions = { TEST_CERT_MANAGER: await certManagerDefinitions() };
        const tools = { ...(await resolveTools(more)), ...programs };
        return onCluster(name, 1, mocha(files, 1800, grep), { ...definitions, ...env }, tools);
    },
    cleanUp: () => removeCluster(name),
});

export const cluster = onOneNode("cluster", ["kube-network-policies", ...STORE]);

/** What lasts so long that it is run when somebody asks for it. */
export const drills = onOneNode(
    "drills",
    [...STORE, ...[ADOPTED_ETCD, ...Object.keys(OTHER_ETCDS)].map(otherEtcd)],
    async () => ({
        programs: await systemTools(["prometheus"]),
        env: { TEST_AZURITE: await azurite(), TEST_PROMETHEUS_OPERATOR: await prometheusOperatorDefinitions() },
    }),
);

/** What the program costs, beside a StatefulSet without it: minutes of a machine that does nothing else. */
export const performance: Tier = {
    name: "performance",
    tools: [...KUBERNETES, "benchmark", otherEtcd(ADOPTED_ETCD)],
    unavailable: localClusterUnavailable,
    prepare: async (grep) => {
        const more = await resolveTools(["benchmark", otherEtcd(ADOPTED_ETCD)]);
        return onCluster("performance", 3, mocha(testsOf("performance"), 0, grep), {}, more);
    },
    cleanUp: () => removeCluster("performance"),
};

/** Programs that use the component, or the cluster, in other languages. Also what this fetches is little else's business. */
export const examples = onOneNode("examples", ["pulumi-yaml"], async () => ({
    env: { TEST_EXAMPLES: await examplePrograms(), TEST_CLIENTS: await clientPrograms() },
}));

/** The stand-in plugins, on a Kubernetes of their own: they take long, and nothing of the program. */
export const plugins = onOneNode("plugins");

/** `again`: also what an earlier run has an answer for. */
const wholeMatrix = (again: boolean) => ({
    FAULTS: "all",
    FAULTS_AGAIN: again ? "yes" : "",
});

/** etcd in the versions that the cases of upgrades go through, if one is to run and they can be had. */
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

/** How `--only` asks for the cases that need them. */
const UPGRADES = [" 34: ", " 34b: "];

/** The fault matrix: its core with everything else, all of it when asked for by name. */
export const faults: Tier = {
    name: "faults",
    tools: KUBERNETES,
    unavailable: localClusterUnavailable,
    prepare: async (grep, byName) => {
        const programs = byName ? await otherEtcds(grep) : {};
        const others = Object.keys(programs).length > 0 ? "yes" : "";
        const more = byName ? { ...wholeMatrix(grep !== undefined), TEST_OTHER_ETCDS: others } : {};
        const client = byName ? await resolveTools(["rclone"]) : {};
        return onCluster("faults", 3, mocha(testsOf("faults"), 1800, grep), more, { ...programs, ...client });
    },
    cleanUp: () => removeCluster("faults"),
};
