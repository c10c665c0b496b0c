// Registers an EtcdCluster with the mock engine.
import type * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { mockEngine, settled, type Answers, type Registered } from "./mocks";

export async function registerCluster(
    args: EtcdClusterArgs = {},
    answers: Answers = {},
    preview = false,
    opts?: pulumi.ComponentResourceOptions,
): Promise<[EtcdCluster, Registered[]]> {
    const registered = mockEngine(answers, preview);
    const cluster = new EtcdCluster("etcd", args, opts);
    await settled();
    return [cluster, registered];
}

/** The StatefulSet, or the rollout Job. */
export const findWorkload = (registered: Registered[], kind: "StatefulSet" | "Job"): Registered =>
    registered.find(({ type, name }) => type.endsWith(`:${kind}`) && (kind !== "Job" || name.endsWith("-rollout")))!;

/** The hash that decides whether the rollout Job runs again. */
export const rolloutTrigger = async (args: EtcdClusterArgs) => {
    const given = { rootPassword: "given password", initialClusterToken: "given" };
    const [, registered] = await registerCluster({ ...given, ...args });
    const { inputs } = findWorkload(registered, "Job");
    return /"TRIGGER","value":"([0-9a-f]{16})"/.exec(JSON.stringify(inputs))?.[1];
};

/** The environment of the first container of the StatefulSet or the rollout Job. */
export function variablesOf(registered: Registered[], kind: "StatefulSet" | "Job"): Record<string, string | undefined> {
    const { spec } = findWorkload(registered, kind).inputs as {
        spec: { template: { spec: { containers: { env: { name: string; value?: string }[] }[] } } };
    };
    return Object.fromEntries(spec.template.spec.containers[0]!.env.map(({ name, value }) => [name, value]));
}
