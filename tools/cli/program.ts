/** The command lines of `npm run …`. Each command takes only its own options, because an ignored one could hit the wrong cluster. */
import { Command, InvalidArgumentError, Option } from "commander";

import { runTests } from "../test-runner";
import { runAllTests } from "../test-runner/all";
import { testMutations } from "../test-runner/mutations";
import { bench } from "./bench";
import { down } from "./down";
import { status } from "./etcd-cluster";
import { explore } from "./explore";
import { shell } from "./shell";
import { up } from "./up";

/** npm consumes an option that does not follow two dashes, and passes on at most its value. */
const HINT = "Nothing was done. Put options after two dashes: npm run down -- --context NAME. `-- --help` lists them.";

export function createProgram(): Command {
    const program = new Command("npm run").enablePositionalOptions().showHelpAfterError(HINT);
    program.hook("preAction", () => {
        const consumed = ["context", "kind", "stack"].find((option) => process.env[`npm_config_${option}`]);
        if (consumed) {
            program.error(`error: npm has taken --${consumed} for itself`);
        }
    });
    addClusterCommands(program);
    addTestCommands(program);
    return program;
}

async function finish(exitCode: Promise<number>): Promise<void> {
    process.exitCode = await exitCode;
}

function addClusterCommands(program: Command): void {
    const onCluster = (name: string, description: string): Command =>
        program
            .command(name)
            .description(description)
            .option("--context <name>", "use your own Kubernetes cluster")
            .addOption(new Option("--kind", "use kind even as root on Linux").conflicts(["context", "stack"]))
            .option("-y, --yes", "do not ask for confirmation");
    const onStack = (name: string, description: string): Command =>
        onCluster(name, description).option(
            "-s, --stack <name>",
            "by default, the stack of npm run up, or else Pulumi's selected stack",
            (stack) => stack || program.error("error: --stack needs a name"),
        );

    onCluster("up", "Creates an etcd cluster, on a local Kubernetes or on yours.").action((options) =>
        finish(up(options)),
    );
    onCluster("down", "Destroys the stack of npm run up, and the local Kubernetes.").action((options) =>
        finish(down(options)),
    );
    onStack("status", "Shows members, backups, certificates and the next scheduled Jobs.")
        .option("--json", "print JSON")
        .action((options) => finish(status(options)));
    onStack("shell", "Opens a shell in which pulumi, kubectl and etcd-cluster work on the stack.")
        .argument("[command...]", "run this instead")
        .passThroughOptions()
        .action((command, options) => finish(shell(options, command)));
}

function parseCount(text: string): number {
    if (!/^[1-9]\d*$/.test(text)) {
        throw new InvalidArgumentError("It must be a whole number from 1.");
    }
    return Number(text);
}

function parseList(text: string): string[] {
    const items = text.split(",").map((each) => each.trim());
    if (items.includes("")) {
        throw new InvalidArgumentError("It must be parts of paths, such as cluster/tls,scripts/loss.");
    }
    return items;
}

function addTestCommands(program: Command): void {
    const grep = new Option("-g, --grep <pattern>", "only the tests with a matching title");
    const jobs = new Option("--jobs <n>", "how many run in parallel");
    const fresh = new Option("--fresh", "ignore the results of earlier runs");
    const list = new Option("--list", "print the selection without running it");
    const test = program
        .command("test [tiers...]")
        .description("Runs the core tests, or the named tiers of tests/README.md.")
        .addOption(grep)
        .option("--only <id>", "one case of the fault matrix")
        .action((tiers, options) => finish(runTests(tiers, options.only ? ` ${options.only}: ` : options.grep)));
    test.hook("preSubcommand", (_, suite) => {
        if (Object.keys(test.opts()).length > 0) {
            test.error(`error: put the options after ${suite.name()}`);
        }
    });
    test.command("all")
        .description("Runs the other tests except the long suites, and resumes where the last run stopped.")
        .option("--file <a,b>", "the files whose path contains one of these", parseList)
        .option("--jobs <n>", "how many files run in parallel", parseCount)
        .addOption(grep)
        .addOption(fresh)
        .addOption(list)
        .action((options) => finish(runAllTests(options)));
    test.command("explore")
        .description("Runs random fault sequences against the scripts.")
        .option("--seed <n>", "the first seed; by default, the seeds that have not passed yet")
        .option("--count <n>", "how many sequences to run")
        .option("--minutes <n>", "how long to run")
        .option("--sequence <file>", "run these sequences instead of generated ones")
        .option("--shrink <minutes>", "the time for shortening each failing sequence")
        .option("--scripts <directory|commit>", "test other scripts than the shipped ones")
        .option("--reverted <n|all>", "revert the fix of a known bug, which the checker must detect")
        .addOption(jobs)
        .action((options) => finish(explore(options)));
    test.command("mutations")
        .description("Breaks each condition in the scripts, and expects a test to fail.")
        .option("--file <a,b>", "only these scripts")
        .option("--only <id>", "only the mutants whose ID starts with this")
        .addOption(jobs)
        .addOption(fresh)
        .addOption(list)
        .action((options) => finish(testMutations(options)));
    program
        .command("bench <name>")
        .description("Runs a benchmark.")
        .option("--size <mb,mb>", "the database sizes")
        .addOption(grep)
        .action((name, options) => finish(bench(name, options)));
}
