/** `access`: who can read and write which keys, and where etcd differs from the setting `clients`. */
import { InvalidArgumentError, type Command } from "commander";

import { covers } from "../../../components/etcd-cluster/for-cli";
import { coversKey } from "../../../etcd-client/users";
import type { Cluster } from "../../cluster/cluster";
import { readView } from "../../cluster/view";
import { add, confirmed } from "../../command-line";
import { EXIT } from "../../terminal/errors";
import { print } from "../../terminal/output";
import type { SafetyOptions } from "../../terminal/plan";
import { auditAccess, type Selector } from "./audit";
import type { UserConfig } from "./declared";
import { repair } from "./repair";
import { buildReport, describeReport } from "./report";

export function addAccess(program: Command): void {
    confirmed(
        add(
            program,
            "access",
            "Shows who can read and write which keys. It marks the users that the setting clients does not manage, and lists where etcd or a client's Secret differs from that setting. Without --repair, it changes nothing.",
            ["access", "access /orders/17", "access --repair"],
            access,
        )
            .argument("[key]", "only the users that can, or should be able to, read or write this key", parseKey)
            .option("--repair", "give the clients' users their passwords and missing permissions back"),
    );
}

function parseKey(text: string): Buffer {
    if (text === "") {
        throw new InvalidArgumentError("A key cannot be empty. Leave it out to see all users.");
    }
    return Buffer.from(text);
}

async function access(cluster: Cluster, options: SafetyOptions & { repair?: boolean }, key?: Buffer): Promise<number> {
    const isSelected = key && selectByKey(key);
    if (options.repair) {
        return repair(cluster, options, isSelected);
    }
    const report = buildReport(cluster, await auditAccess(await readView(cluster), isSelected), key);
    print(options, report, describeReport(report));
    return EXIT.ok;
}

function selectByKey(key: Buffer): Selector {
    const isGranted = ({ grants }: UserConfig): boolean =>
        (["read", "write"] as const).some((rights) => covers(grants, [{ rights, key: key.toString("latin1") }]));
    return ({ config }, actual) =>
        !config ||
        config.isAdmin ||
        isGranted(config) ||
        (actual?.permissions ?? []).some((each) => coversKey(each, key));
}
