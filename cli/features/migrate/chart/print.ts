/** `migrate from` for the user's own program: prints the next change, and makes none. */
import { UPLOADED } from "../../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../../cluster/cluster";
import { findCluster } from "../../../cluster/select";
import type { ProcedureOptions } from "../../../procedures/procedure";
import { connectThrough } from "../../../stack/connect";
import type { Location } from "../../../stack/location";
import { EXIT } from "../../../terminal/errors";
import { print } from "../../../terminal/output";
import { planMigration } from "./plan";
import { podNames, readSource, readStatefulSet, type SourceName } from "./source";

const JOIN = "docs/migration.md, 'Migrate without downtime'";
const COPY = "docs/migration.md, 'Migrate with a snapshot'";

export async function printStep(name: SourceName, options: ProcedureOptions, location?: Location): Promise<number> {
    const { kubeconfig, context } = options;
    const old = location
        ? await connectThrough(location, options, name)
        : await findCluster({ kubeconfig, context, ...name });
    const pods = podNames(await readStatefulSet(old));
    const source = pods.length > 0 ? await readSource(old) : undefined;
    if (!source || source.members.length > pods.length) {
        return printRemoval(old, pods.length, options);
    }
    const { method, changes, copiesPassword, notCarriedOver } = planMigration(source, {});
    const values = { ...Object.fromEntries(changes), ...(method === "copy" && { recoverSnapshot: UPLOADED }) };
    const secrets = copiesPassword ? ["rootPassword: the root password of the chart, as a secret"] : [];
    const effect =
        method === "join"
            ? `The new members join the old ones. Then run this command again. See ${JOIN}.`
            : `The new members wait for a snapshot, and the copy is an outage. The remaining steps are in ${COPY}.`;
    const lines = [
        "Create an EtcdCluster with these arguments, and run pulumi up:",
        ...Object.entries(values).map(([key, value]) => `  ${key}: ${JSON.stringify(value)}`),
        ...secrets.map((line) => `  ${line}`),
        "Not carried over:",
        ...notCarriedOver.map((item) => `  - ${item}`),
        effect,
    ];
    const value = { finished: false, method, changes: values, secrets, notCarriedOver, effect, isLast: false };
    print(options, value, lines.join("\n"));
    return EXIT.unhealthy;
}

function printRemoval(old: Cluster, remaining: number, options: ProcedureOptions): number {
    const first =
        remaining === 0
            ? `${old.name} is scaled to 0. Check with etcd-cluster status that none of its members remains.`
            : `Other members have joined ${old.name}. If etcd-cluster status shows that they are yours, move the applications, and remove the old members as in ${JOIN}.`;
    const changes = { joinExisting: null, recoverFrom: null, recoverSnapshot: null };
    const text = `First: ${first}\nThen remove ${Object.keys(changes).join(", ")} from your EtcdCluster, and run pulumi up. That is the last step.`;
    print(options, { finished: false, first, changes, secrets: [], isLast: true }, text);
    return EXIT.unhealthy;
}
