/** Rotates a root password that is in the user's own Secret. That needs no Pulumi: the members watch the Secret. */
import type { V1Secret } from "@kubernetes/client-node";

import { PASSWORD_KEY } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { isHealthy } from "../../cluster/evidence";
import { fetchObstacles } from "../../cluster/obstacles";
import { memberVariable, readView, type View } from "../../cluster/view";
import { awaitView } from "../../cluster/wait";
import { afterFirstChange, Refusal } from "../../terminal/errors";
import { log } from "../../terminal/output";
import { carryOut, type Plan, type SafetyOptions } from "../../terminal/plan";
import { planRestart } from "../restart/plan";
import { restartInTurn } from "../restart/restart";
import { newPassword, OLD_PASSWORD_IS_LOST } from "./root-password";

export function findOwnSecret({ cluster, statefulSet }: View): string | undefined {
    const volume = statefulSet?.spec?.template.spec?.volumes?.find(({ name }) => name === "root-password");
    return volume?.secret?.secretName === cluster.names.rootPasswordSecret ? undefined : volume?.secret?.secretName;
}

export async function rotateOwnSecret(view: View, name: string, options: SafetyOptions): Promise<number> {
    const { cluster } = view;
    const key = memberVariable(view, "PASSWORD_KEY") ?? PASSWORD_KEY;
    const text = (await readRotatableSecret(view, name, key)).data!.previous
        ? `This finishes the rotation in the Secret ${name}, and removes the old password from it.`
        : `This puts a new, random root password into the Secret ${name}.`;
    const { steps, risks, text: restarts } = planRestart(await fetchObstacles(view));
    const plan: Plan = {
        text: [
            text,
            "Watches of the old password stay open until their member restarts.",
            ...restarts,
            OLD_PASSWORD_IS_LOST,
        ],
        steps: [{ action: "update" }, ...steps],
        risks,
    };
    return carryOut(cluster, options, plan, async () => {
        let secret = await readRotatableSecret(await readView(cluster), name, key);
        if (!secret.data!.previous) {
            const data = { ...secret.data, [key]: btoa(newPassword()), previous: secret.data![key]! };
            secret = await cluster.write({ ...secret, data });
        }
        log("- waiting a minute or two, until every member has the new password");
        await awaitView(cluster, "the new password", (current) => checkPassword(current, secret.data![key]!));
        // The old password stays in the Secret until then, so that a second run repeats the restarts.
        await restartAll(cluster).catch(afterFirstChange());
        // The write fails if another client has changed the Secret meanwhile.
        delete secret.data!.previous;
        await cluster.write(secret);
        return {
            value: { finished: true },
            text: `rotate root-password: finished. The new password is in the Secret ${name}.`,
        };
    });
}

/** Plans again, because a pod that was recreated before the password changed must restart too. */
async function restartAll(cluster: Cluster): Promise<void> {
    const view = await readView(cluster);
    await restartInTurn(view, planRestart(view), true);
}

/** What each tool leaves in the labels, annotations or field managers of its objects. */
const MANAGERS: Record<string, RegExp> = {
    Flux: /^\w+\.toolkit\.fluxcd\.io\/|^manager=(kustomize|helm)-controller$/,
    "Argo CD": /^argocd\.argoproj\.io\/(instance|tracking-id)=|^manager=argocd/,
    Helm: /^meta\.helm\.sh\/|^(manager|app\.kubernetes\.io\/managed-by)=helm$/i,
    Pulumi: /^(manager|app\.kubernetes\.io\/managed-by)=pulumi/,
};

/** The controller or tool that would revert a change to the Secret. */
export function findSecretManager({ metadata = {} }: V1Secret): string | undefined {
    const { ownerReferences: [owner] = [], labels, annotations, managedFields = [] } = metadata;
    const marks = [
        ...Object.entries({ ...labels, ...annotations }).map((pair) => pair.join("=")),
        ...managedFields.map(({ manager }) => `manager=${manager}`),
    ];
    return owner
        ? `${owner.kind} ${owner.name}`
        : Object.keys(MANAGERS).find((tool) => marks.some((mark) => MANAGERS[tool]!.test(mark)));
}

async function readRotatableSecret(view: View, name: string, key: string): Promise<V1Secret> {
    const { cluster } = view;
    const secret = await cluster.get<V1Secret>("secret", name, "--show-managed-fields");
    const owner = secret && findSecretManager(secret);
    if (owner) {
        throw new Refusal(
            `${owner} manages the Secret ${name}, and would revert it. Rotate it there: see docs/tls-and-secrets.md, 'Supply your own root password Secret'.`,
        );
    }
    if (!secret?.data?.[key] || !(secret.data.previous ?? (await checkPassword(view, secret.data[key])))) {
        throw new Refusal(
            `not every member is healthy and accepts the password in the Secret ${name}. Next: ${cluster.command("doctor")}`,
        );
    }
    return secret;
}

async function checkPassword({ cluster, members }: View, encoded: string): Promise<boolean> {
    const check = (pod: string) => cluster.call(pod, ["credentials", "has-password"], { input: atob(encoded) });
    const outcomes = await Promise.all(members.map(({ name }) => check(name)));
    return members.length > 0 && members.every(isHealthy) && outcomes.every(({ status }) => status === 0);
}
