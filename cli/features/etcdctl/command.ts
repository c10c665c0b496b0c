/** `etcdctl -- ARGS`: runs etcdctl as root in a member's pod. */
import type { Command } from "commander";

import { SHELL, ETCDCTL } from "../../../components/etcd-cluster/for-cli";
import { execArguments, type Cluster } from "../../cluster/cluster";
import { membersToUse } from "../../cluster/evidence";
import { waitForExit } from "../../cluster/kubectl";
import { isUnasked, memberAt, readViewOfAnyVersion, type Member, type View } from "../../cluster/view";
import { add, memberOption } from "../../command-line";

export function addEtcdctl(program: Command): void {
    add(
        program,
        "etcdctl",
        "Runs etcdctl as root in a member's pod. Standard input and the exit code pass through.",
        ["etcdctl -- get --prefix /orders/", "etcdctl -- put greeting <value.txt"],
        etcdctl,
    )
        .addOption(memberOption("any that serves"))
        .argument("<args...>", "the arguments of etcdctl, after --")
        .showHelpAfterError("The arguments of etcdctl go after --. For examples, add --help.");
}

async function etcdctl(cluster: Cluster, options: { member?: number }, args: string[]): Promise<number> {
    const view = await readViewOfAnyVersion(cluster, true);
    const { name } = options.member === undefined ? bestMember(view) : memberAt(view, options.member);
    // Password prompts need a terminal, but a terminal would alter piped data.
    const hasTerminal = process.stdin.isTTY && process.stdout.isTTY;
    const flags = ["--stdin", "--quiet", ...(hasTerminal && readsInput(args) ? ["--tty"] : [])];
    const script = [ETCDCTL, ...args];
    // kubectl would swallow the input of a shell loop. The pipe ends with this process, however that ends.
    const command = readsInput(args) ? script : endingWithInput(script);
    const input = readsInput(args) ? "inherit" : "pipe";
    return waitForExit(cluster.kubectl.start(execArguments(name, command, flags), [input, "inherit", "inherit"]));
}

/**
 * The shell's arguments for a script that reads no input. The container runtime keeps a process running after kubectl has exited, so
 * a wrapper kills the script when kubectl's stdin closes. The caller must keep that stdin open.
 */
export const endingWithInput = (args: string[]): string[] => ["-c", END_WITH_INPUT, "sh", SHELL, ...args];

const END_WITH_INPUT = `exec 3<&0
"$@" </dev/null 3<&- &
child=$!
{ read -r line <&3; kill "$child"; } >/dev/null 2>&1 &
wait "$child" 2>/dev/null
code=$?
kill $! 2>/dev/null
exit "$code"`;

/** The options of put, and the global ones, that take no value. */
const SWITCH = /=|^--(prev-kv|ignore-\w+|debug|hex|insecure-[\w-]+)$/;

/** Whether etcdctl reads a value, a password or commands from standard input. */
export function readsInput(args: string[]): boolean {
    const end = args.includes("--") ? args.indexOf("--") : args.length;
    const options = args.slice(0, end);
    const takesValue = (word = "") => /^(--|-.$)/.test(word) && !SWITCH.test(word);
    const operands = options.filter((word, index) => !word.startsWith("-") && !takesValue(options[index - 1]));
    const [command, ...rest] = operands.concat(args.slice(end + 1));
    const line = options.join(" ");
    const asksPassword = /(^| )--user[ =][^: ]+( |$)/.test(line) && !/(^| )--password[ =]/.test(line);
    const isInteractive = options.some((word) => /^(-i|--interactive(=.*)?)$/.test(word));
    const setsPassword = command === "user" && ["add", "passwd"].includes(rest[0] ?? "");
    const lacksValue = command === "put" && rest.length < 2 && !options.includes("--ignore-value");
    return command === "txn" || lacksValue || setsPassword || isInteractive || asksPassword;
}

export function bestMember({ members, cluster }: View): Member {
    const unasked = members.filter(isUnasked);
    const member =
        membersToUse({ members })[0] ??
        unasked.find(({ isReady }) => isReady) ??
        members.find(({ report }) => report?.metrics) ??
        unasked[0];
    if (!member) {
        throw new Error(
            `no pod of ${cluster.name} in namespace ${cluster.namespace} answers with a running etcd. Next: ${cluster.command("doctor")}`,
        );
    }
    return member;
}
