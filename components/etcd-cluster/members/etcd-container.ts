/** A member's container: the unmodified etcd image, started and probed by the scripts. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdAuthTokenType } from "../args";
import { CLIENT_PORT, CONTAINER, METRICS_PORT, PEER_PORT } from "../names";
import type { EtcdOptions } from "../config/options";
import { goMemoryLimit, sizedFlags } from "../server/sizing";
import { revisionsIn } from "../config/checks";
import { etcdVariables } from "../server/corruption-checks";
import { NEW_TOKEN_TYPE, tokenVariables } from "../credentials/login-tokens";
import { RESTRICTED, scriptCommand, scriptEnvironment } from "../pods/pod";
import { etcdMounts } from "../pods/volumes";

/**
 * A member is ready when the scripts have verified a login and etcd's /readyz passes. Liveness never needs a quorum,
 * and passes while the entrypoint waits by design. The startup probe only makes the pod Ready sooner; it never restarts
 * the container.
 */
export function etcdContainer(
    options: EtcdOptions,
    initialClusterToken: pulumi.Input<string>,
    tokenType: pulumi.Input<EtcdAuthTokenType> = NEW_TOKEN_TYPE,
): k8s.types.input.core.v1.Container {
    return {
        name: CONTAINER,
        image: options.image,
        imagePullPolicy: options.imagePullPolicy,
        command: scriptCommand("member/start.sh"),
        env: [
            ...scriptEnvironment(options, initialClusterToken, "/scripts/bin:"),
            // Shown in the message after an OOM kill.
            {
                name: "MEMORY_LIMIT_MIB",
                valueFrom: { resourceFieldRef: { resource: "limits.memory", divisor: "1Mi" } },
            },
            // etcd reads each ETCD_ variable as the flag of the same name.
            { name: "ETCD_QUOTA_BACKEND_BYTES", value: String(options.quotaBackendBytes) },
            ...compaction(options),
            ...tokenVariables(options, tokenType),
            ...(options.enableV2 ? [{ name: "ETCD_ENABLE_V2", value: "true" }] : []),
            ...etcdVariables({ version: options.version, etcdFlags: sizedFlags(options) }),
            { name: "GOMEMLIMIT", value: goMemoryLimit(options) },
        ],
        ports: [
            { name: "client", containerPort: CLIENT_PORT },
            { name: "peer", containerPort: PEER_PORT },
            { name: "metrics", containerPort: METRICS_PORT },
        ],
        resources: { ...options.resources },
        securityContext: RESTRICTED,
        volumeMounts: etcdMounts(options),
        lifecycle: { preStop: { exec: { command: scriptCommand("member/pre-stop.sh") } } },
        startupProbe: {
            exec: { command: scriptCommand("member/probes/started.sh") },
            periodSeconds: 1,
            timeoutSeconds: 10,
            // Effectively unlimited.
            failureThreshold: 1_000_000,
        },
        readinessProbe: {
            exec: { command: scriptCommand("member/probes/ready.sh") },
            // Starting an exec probe costs more CPU than the check itself, so it runs infrequently.
            periodSeconds: 10,
            timeoutSeconds: 8,
            failureThreshold: 2,
        },
        livenessProbe: {
            exec: { command: scriptCommand("member/probes/live.sh") },
            periodSeconds: 20,
            timeoutSeconds: 8,
            failureThreshold: 4,
            // A hung etcd ignores SIGTERM. It should not get the long grace period that a departing member needs.
            terminationGracePeriodSeconds: 60,
        },
    };
}

/** Without these variables, etcd keeps every revision forever. */
function compaction({ autoCompaction }: EtcdOptions): k8s.types.input.core.v1.EnvVar[] {
    const revisions = revisionsIn(autoCompaction);
    return autoCompaction === "off"
        ? []
        : [
              { name: "ETCD_AUTO_COMPACTION_MODE", value: revisions ? "revision" : "periodic" },
              { name: "ETCD_AUTO_COMPACTION_RETENTION", value: revisions ?? autoCompaction },
          ];
}
