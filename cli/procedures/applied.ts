/** Reads from the cluster which settings are in effect. */
import type { V1Job, V1Secret } from "@kubernetes/client-node";

import { PUBLISHED_SETTINGS, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import type { Cluster } from "../cluster/cluster";
import { refuseOtherVersion } from "../cluster/contract-version";
import { jobEndCondition } from "../cluster/view";
import { Refusal } from "../terminal/errors";
import type { Settings } from "./procedure";

export async function readAppliedSettings(cluster: Cluster): Promise<Settings> {
    const { rollout, rootPasswordSecret } = cluster.names;
    const job = await cluster.get<V1Job>("job", rollout);
    if (!job) {
        throw new Refusal(`the Job ${rollout}, which records the settings, does not exist. Run: ${REFRESHING_UPDATE}`);
    }
    refuseOtherVersion([job]);
    if (jobEndCondition(job)?.type !== "Complete") {
        throw new Refusal("the last pulumi up is still running, or has failed. Finish or revert it first.");
    }
    const { previous } = await readPasswords(cluster, rootPasswordSecret);
    return {
        ...(JSON.parse(job.metadata!.annotations![PUBLISHED_SETTINGS]!) as Settings),
        isRotating: previous !== undefined,
    };
}

/**
 * The settings that a paused procedure recorded, with the current values of the settings that depend on the TLS mode. The user may
 * have changed those during the pause.
 */
export async function readResumedSettings(cluster: Cluster, recorded: Settings): Promise<Settings> {
    const job = await cluster.get<V1Job>("job", cluster.names.rollout);
    const text = job?.metadata?.annotations?.[PUBLISHED_SETTINGS];
    if (text === undefined) {
        return recorded;
    }
    const { tlsClientAuth, tlsLifetime, tlsKeyAlgorithm, tlsExtraNames, etcdFlags, certificateLogins } = JSON.parse(
        text,
    ) as Settings;
    return { ...recorded, tlsClientAuth, tlsLifetime, tlsKeyAlgorithm, tlsExtraNames, etcdFlags, certificateLogins };
}

/** The decoded keys of a Secret. Empty if it does not exist. */
export async function readPasswords(cluster: Cluster, secret: string): Promise<Record<string, string | undefined>> {
    const { data = {} } = (await cluster.get<V1Secret>("secret", secret)) ?? {};
    return Object.fromEntries(
        Object.entries(data).map(([key, value]) => [key, Buffer.from(value, "base64").toString()]),
    );
}
