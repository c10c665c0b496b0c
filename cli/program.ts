/** The command line of `etcd-cluster`. docs/commands.md is generated from it. */
import { Argument, Command, Option } from "commander";

import {
    add,
    clusterId,
    confirmed,
    described,
    duration,
    memberOption,
    ordinal,
    port,
    refuseInvalidUtf8,
} from "./command-line/arguments";
import { addCheck } from "./command-line/check";
import { addProcedures } from "./command-line/procedures";
import { backUpNow, listBackups } from "./commands/backup";
import { COMPLETION_SCRIPTS, completionsAfter } from "./commands/completion";
import { connect } from "./commands/connect";
import { doctor } from "./commands/doctor";
import { etcdctl } from "./commands/etcdctl";
import { history } from "./commands/history";
import { init, type InitOptions } from "./commands/init";
import { kubectl } from "./commands/kubectl";
import { replaceMember } from "./commands/member";
import { reclaim } from "./commands/reclaim";
import { recover } from "./commands/recover";
import { report } from "./commands/report";
import { restart } from "./commands/restart";
import { restore } from "./commands/restore";
import { saveSnapshot, uploadSnapshot } from "./commands/snapshot";
import { status } from "./commands/status";
import { EXIT, EXIT_MEANINGS } from "./support/errors";
import { packageVersion } from "./support/version";

export const EXIT_CODES = Object.entries(EXIT).map(
    ([key, code]) => `${code}  ${EXIT_MEANINGS[key as keyof typeof EXIT]}`,
);

export function createProgram(): Command {
    const program = new Command("etcd-cluster")
        .description("Operates an etcd cluster on Kubernetes. If something is wrong, start with: etcd-cluster doctor")
        .option("--kubeconfig <file>", "the kubeconfig, as for kubectl")
        .option("--context <name>", "the context, as for kubectl")
        .option("-n, --namespace <name>", "the cluster's namespace")
        .option("--name <name>", "the cluster's name, if there are several")
        .option(
            "-s, --stack <name>",
            "the Pulumi stack whose cluster to use; rotate and migrate default to the selected one",
        )
        .addOption(new Option("-o, --output <format>", "the format of the result").choices(["text", "json"]))
        .version(packageVersion(), "--version", "print the package's version")
        .configureHelp({ showGlobalOptions: true })
        .showHelpAfterError("For the options and examples, add --help.")
        .addHelpText("after", ["", "Exit codes:", ...EXIT_CODES.map((line) => `  ${line}`)].join("\n"))
        .hook("preAction", ({ args }) => args.forEach(refuseInvalidUtf8))
        .exitOverride();
    addInit(program);
    addInspection(program);
    addAccess(program);
    addBackups(program);
    addRepairs(program);
    addRecoveries(program);
    addProcedures(program);
    addCheck(program);
    program
        .command("completion")
        .summary("Prints the completion script for a shell")
        .description("Prints the completion script for a shell. Load it with: source <(etcd-cluster completion bash)")
        .addArgument(new Argument("<shell>").choices(Object.keys(COMPLETION_SCRIPTS)))
        .action((shell: string) => console.log(COMPLETION_SCRIPTS[shell]));
    program
        .command("__complete", { hidden: true })
        .argument("[words...]")
        .action((words: string[]) => console.log(completionsAfter(program, words).join("\n")));
    return program;
}

function addInit(program: Command): void {
    described(
        program,
        "init",
        "Writes a Pulumi project that uses this package. It overwrites nothing. The project is named after its directory, or by --name.",
        ["init ../platform-etcd", "init ../platform-etcd --name etcd"],
    )
        .argument("<directory>")
        .option("--git <url>", "depend on this git URL, with #COMMIT or #TAG, instead of a tarball in the project")
        .action(function (this: Command, directory: string) {
            init(directory, this.optsWithGlobals<InitOptions>());
        });
}

function addInspection(program: Command): void {
    add(
        program,
        "status",
        "Shows the members, alarms, rollout, certificate and backups. Exits with 1 unless a member confirms a quorum and lets root log in.",
        ["status --watch", "status -n data -o json"],
        status,
    ).option("-w, --watch", "keep showing changes");
    add(
        program,
        "doctor",
        "Says what is wrong, whether the data is safe, and what to run next. For a healthy cluster, it lists the open items of the production checklist. It notes the clients that etcd rejected recently. It changes nothing.",
        ["doctor"],
        doctor,
    );
    add(
        program,
        "report",
        "Writes a file for a bug report. It has states, warnings and logs, but no Secret, key or value.",
        ["report"],
        report,
    )
        .argument("[file]", "the file to write, instead of NAME-report.json")
        .option("--overwrite", "replace the file if it exists");
}

function addAccess(program: Command): void {
    add(
        program,
        "etcdctl",
        "Runs etcdctl as root in a member's pod. Standard input and the exit code pass through.",
        ["etcdctl -- get --prefix /orders/", "etcdctl -- put greeting <value.txt"],
        etcdctl,
    )
        .addOption(memberOption("any that serves"))
        .argument("<args...>", "the arguments of etcdctl, after --");
    add(
        program,
        "connect",
        "Forwards a local port, and provides the ETCDCTL variables for a local client. It logs in as root.",
        ["connect --port 12379", "connect -- etcdctl get greeting"],
        connect,
    )
        .argument("[program...]", "a program to run with the variables, after --")
        .option("--port <number>", "the local port, instead of any free one", port);
    described(
        program,
        "kubectl",
        "Runs kubectl in the cluster's namespace. With --stack, it can use a kubeconfig that only the stack has.",
        ["kubectl --stack production -- get pods"],
    )
        .argument("<args...>", "the arguments of kubectl, after --")
        .action(async function (this: Command, args: string[]) {
            process.exitCode = await kubectl(this.optsWithGlobals(), args);
        });
}

function addBackups(program: Command): void {
    const backup = program.command("backup").description("Takes or lists backups");
    add(backup, "now", "Takes and verifies a backup.", ["backup now"], backUpNow);
    add(
        backup,
        "list",
        "Lists the verified backups and the recovery windows. It works while etcd is down.",
        ["backup list", "backup list --windows -o json"],
        listBackups,
    ).option("--windows", "list only the recovery windows of the continuous backups");
    add(
        program,
        "history",
        "Lists a key's changes from the continuous backups, also those that etcd has compacted.",
        ["history /orders/17 --since 2h"],
        history,
    )
        .argument("<key>")
        .option("--since <duration>", "read only that far back, which is faster", duration)
        .option("--cluster-id <id>", "read the time before a restore; backup list shows the IDs", clusterId);
    const snapshot = program.command("snapshot").description("Saves or uploads a snapshot file");
    add(
        snapshot,
        "save",
        "Saves a snapshot to a local file, and checks its hash. It needs a quorum, unless the volume comes from another namespace.",
        ["snapshot save snapshot.db", "snapshot save nightly.db --overwrite"],
        saveSnapshot,
    )
        .addOption(memberOption("a follower"))
        .option("--overwrite", "replace the file if it exists, once the new snapshot is complete")
        .argument("<file>");
    add(
        snapshot,
        "upload",
        "Copies a snapshot file to a member's volume, and checks its hash. Its name there is snapshot.db.",
        ["snapshot upload snapshot.db"],
        uploadSnapshot,
    )
        .addOption(memberOption("member 0"))
        .argument("<file>");
}

function addRepairs(program: Command): void {
    confirmed(
        add(
            program,
            "restart",
            "Restarts the members one at a time, the leader last. No data is lost.",
            ["restart", "restart 1"],
            restart,
        ),
    ).argument("[ordinal]", "restart only this member, healthy or not", ordinal);
    const member = program.command("member").description("Replaces a member");
    confirmed(
        add(
            member,
            "replace",
            "Deletes a member's volume and pod, and waits until it has joined again. It refuses unless the other members keep a quorum.",
            ["member replace 1"],
            replaceMember,
        ),
    ).argument("<ordinal>", "the number at the end of the pod's name", ordinal);
    confirmed(
        add(
            program,
            "reclaim",
            "Frees space in a full database. It discards the history, defragments each member, and disarms alarm NOSPACE.",
            ["reclaim --dry-run"],
            reclaim,
        ),
    );
}

function addRecoveries(program: Command): void {
    const ordinals = (text: string, earlier: number[] = []) => [...earlier, ...text.split(",").map(ordinal)];
    const replacing = (command: Command) =>
        confirmed(command).option(
            "--replace <ordinals>",
            "members whose pods cannot start because their disks or nodes are gone, such as 0,1; their PVCs are deleted once the cluster serves",
            ordinals,
        );
    replacing(
        add(
            program,
            "recover",
            "Restarts the cluster from one member after a quorum is lost for good. Writes that this member had not received are lost.",
            ["recover --dry-run", "recover --replace 0,1"],
            recover,
        ).addOption(memberOption("the newest voter")),
    );
    replacing(
        add(
            program,
            "restore",
            "Replaces all data with a backup, an earlier point or a snapshot file. The source is backup:latest, backup:TIME for the newest up to that time, backup:NAME or a local file. Only a cluster that still serves gets a safety backup first.",
            [
                "restore backup:latest",
                "restore snapshot.db",
                "restore --to latest",
                "restore --prefix /orders/ --to 2026-11-27T03:00:00Z",
            ],
            restore,
        ).addOption(memberOption("any that runs")),
    )
        .argument("[source]")
        .option(
            "--to <point>",
            "instead of a source, a point of the continuous backups: latest, a time with its zone, a duration before now such as 10m, a revision, or a name from backup list",
        )
        .option(
            "--prefix <prefix>",
            "restore only the keys that start with this, while the cluster keeps serving. It takes --to, or the file of an earlier run to undo",
        );
}
