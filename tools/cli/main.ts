/** Dispatches the `npm run …` commands. A failure prints one message, or a stack trace if DEBUG is set. */
import { testMutations } from "../test-runner/mutations";
import { runTests } from "../test-runner";
import { runAllTests } from "../test-runner/all";
import { say } from "../support/progress";
import { parseCommandLine } from "./arguments";
import { bench } from "./bench";
import { down } from "./down";
import { etcdCluster } from "./etcd-cluster";
import { explore } from "./explore";
import { shell } from "./shell";
import { up } from "./up";

const USAGE = `usage: npm run COMMAND [-- OPTIONS]
  up      creates an etcd cluster on a local Kubernetes, or on yours with --context NAME or with KUBECONFIG set
  status  shows members, backups, the certificate and the next scheduled jobs; --json for programs
  backup  takes a backup now and shows its progress; --list shows the backups that can be restored
  shell   opens a shell in which pulumi and kubectl work on the stack
          status, backup and shell use --stack NAME, else the stack of npm run up, else Pulumi's selected stack
  down    destroys the stack of npm run up, and the local Kubernetes
  test    lint, type check, unit tests, the end-to-end journey and the core script tests; the same on every commit
  test:all    all other tests except the long suites; resumes where the last run stopped
              --shard I/N, --jobs N, --file SUBSTRING[,SUBSTRING], --grep PATTERN, --fresh, --list
  test:TIER   one tier: unit, functions, scripts, journey, cluster, plugins, tools, drills, examples, clients, upgrade, availability, migration
  test:SUITE  a long suite: faults, cancel, commands, interruptions, explore, mutations
  bench:NAME  a benchmark: backup, defragment, sizing, restore, dns, commands; --size MB[,MB]`;

async function main(): Promise<number> {
    const { command, words, values } = parseCommandLine(process.argv.slice(2));
    switch (command) {
        case "up":
            return up(values);
        case "status":
            return etcdCluster(values, ["status", ...(values.json ? ["--output=json"] : [])]);
        case "backup":
            return etcdCluster(values, ["backup", values.list ? "list" : "now"]);
        case "shell":
            return shell(values, words);
        case "down":
            return down(values);
        case "test":
            return runTests(words, values.only ? ` ${values.only}: ` : values.grep);
        case "test:all":
            return runAllTests(values);
        case "explore":
            return explore(values);
        case "bench":
            return bench(words, values);
        case "mutations":
            return testMutations(values);
        default:
            say(USAGE);
            return 2;
    }
}

/** Waits for buffered output first, because process.exit drops what a pipe has not taken yet. */
function exit(code: number): void {
    process.stdout.write("", () => process.stderr.write("", () => process.exit(code)));
}

main().then(exit, (error: Error) => {
    say(process.env.DEBUG ? (error.stack ?? String(error)) : `error: ${error.message}`);
    exit(1);
});
