/** A member's container: the unmodified etcd image, started and probed by the scripts. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { CLIENT_PORT, CONTAINER, METRICS_PORT, PEER_PORT } from "../../names";
import type { OptionsIn } from "../../settings/options";
import type { EtcdAuthTokenType } from "../../settings/types/credentials";
import { NEW_TOKEN_TYPE } from "../credentials/login-tokens";
import { RESTRICTED, SCRIPT_KEYS, scriptCommand, scriptEnvironment } from "../pods/pod";
import { etcdMounts } from "../pods/volumes";
import { SERVER_KEYS, serverVariables } from "../server/variables";

export const CONTAINER_KEYS = [...SCRIPT_KEYS, ...SERVER_KEYS, "imagePullPolicy"] as const;

/**
 * A member is ready when the scripts have verified a login and etcd's /readyz passes. Liveness never needs a quorum,
 * and passes while the entrypoint waits by design. The startup probe only makes the pod Ready sooner; it never restarts
 * the container.
 */
export function etcdContainer(
    options: OptionsIn<typeof CONTAINER_KEYS>,
    initialClusterToken: pulumi.Input<string>,
    tokenType: pulumi.Input<EtcdAuthTokenType> = NEW_TOKEN_TYPE,
): k8s.types.input.core.v1.Container {
    return {
        name: CONTAINER,
        image: options.images.etcd,
        imagePullPolicy: options.imagePullPolicy,
        command: scriptCommand("member/start.sh"),
        env: [
            ...scriptEnvironment(options, initialClusterToken, "/scripts/bin:"),
            // Shown in the message after an OOM kill.
            {
                name: "MEMORY_LIMIT_MIB",
                valueFrom: { resourceFieldRef: { resource: "limits.memory", divisor: "1Mi" } },
            },
            ...serverVariables(options, tokenType),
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
