/** The container of a member: etcd's own image as it is, started and judged by the scripts. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { CLIENT_PORT, CONTAINER, METRICS_PORT, PEER_PORT } from "../names";
import type { EtcdOptions } from "../config/options";
import { goMemoryLimit, sizedFlags } from "../config/sizing";
import { etcdVariables } from "./corruption-checks";
import { CONFINED, run, scriptEnvironment } from "../shared/pod";
import { etcdMounts } from "../shared/volumes";

/**
 * Readiness comes from the scripts' proof of login and etcd's /readyz. Liveness never needs a quorum, and passes while the
 * script waits by design. The startup probe only has the pod Ready as soon as it can be: it never fails for good.
 */
export function etcdContainer(
    options: EtcdOptions,
    initialClusterToken: pulumi.Input<string>,
): k8s.types.input.core.v1.Container {
    return {
        name: CONTAINER,
        image: options.image,
        imagePullPolicy: options.imagePullPolicy,
        command: run("member/start.sh"),
        env: [
            ...scriptEnvironment(options, initialClusterToken),
            // For the message after an OOM kill.
            {
                name: "MEMORY_LIMIT_MIB",
                valueFrom: { resourceFieldRef: { resource: "limits.memory", divisor: "1Mi" } },
            },
            // For etcd itself, which takes every flag that it is not given from a variable of that name.
            { name: "ETCD_QUOTA_BACKEND_BYTES", value: String(options.quotaBackendBytes) },
            ...compaction(options),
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
        securityContext: CONFINED,
        volumeMounts: etcdMounts(options),
        lifecycle: { preStop: { exec: { command: run("member/pre-stop.sh") } } },
        startupProbe: {
            exec: { command: run("member/probes/started.sh") },
            periodSeconds: 1,
            timeoutSeconds: 10,
            // As good as never.
            failureThreshold: 1_000_000,
        },
        readinessProbe: {
            exec: { command: run("member/probes/ready.sh") },
            // To start a program in a container takes more CPU than all that it asks.
            periodSeconds: 10,
            timeoutSeconds: 8,
            failureThreshold: 2,
        },
        livenessProbe: {
            exec: { command: run("member/probes/live.sh") },
            periodSeconds: 20,
            timeoutSeconds: 8,
            failureThreshold: 4,
            // What hangs does not hear TERM, and is not to hang for the whole grace period of one that leaves.
            terminationGracePeriodSeconds: 60,
        },
    };
}

/** Without these etcd keeps every revision for ever. */
function compaction({ autoCompaction }: EtcdOptions): k8s.types.input.core.v1.EnvVar[] {
    return autoCompaction === "off"
        ? []
        : [
              { name: "ETCD_AUTO_COMPACTION_MODE", value: "periodic" },
              { name: "ETCD_AUTO_COMPACTION_RETENTION", value: autoCompaction },
          ];
}
