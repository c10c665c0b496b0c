/** The command line of `etcd-cluster`. docs/commands.md is generated from it. */
import { Command, Option } from "commander";

import { requireNodeVersion } from "../components/etcd-cluster/for-cli";
import { refuseInvalidUtf8 } from "./command-line";
import { addAccess } from "./features/access/command";
import { addBackup } from "./features/backup/command";
import { addCheck } from "./features/check/command";
import { addCompletion } from "./features/completion/command";
import { addConnect } from "./features/connect/command";
import { addDoctor } from "./features/doctor/command";
import { addEtcdctl } from "./features/etcdctl/command";
import { addHistory } from "./features/history/command";
import { addInit } from "./features/init/command";
import { addKubectl } from "./features/kubectl/command";
import { addMember } from "./features/member/command";
import { addMigrate } from "./features/migrate/command";
import { addReclaim } from "./features/reclaim/command";
import { addRecover } from "./features/recover/command";
import { addReport } from "./features/report/command";
import { addRestart } from "./features/restart/command";
import { addRestore } from "./features/restore/command";
import { addRotate } from "./features/rotate/command";
import { addSnapshot } from "./features/snapshot/command";
import { addStatus } from "./features/status/command";
import { addUsage } from "./features/usage/command";
import { packageVersion } from "./support/version";
import { EXIT, EXIT_MEANINGS, UsageError } from "./terminal/errors";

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
        .hook("preAction", () => requireNodeVersion(UsageError))
        .hook("preAction", ({ args }) => args.forEach(refuseInvalidUtf8))
        .exitOverride();
    addInit(program);
    addStatus(program);
    addDoctor(program);
    addUsage(program);
    addAccess(program);
    addReport(program);
    addEtcdctl(program);
    addConnect(program);
    addKubectl(program);
    addBackup(program);
    addHistory(program);
    addSnapshot(program);
    addRestart(program);
    addMember(program);
    addReclaim(program);
    addRecover(program);
    addRestore(program);
    addRotate(program);
    addMigrate(program);
    addCheck(program);
    addCompletion(program);
    return program;
}
