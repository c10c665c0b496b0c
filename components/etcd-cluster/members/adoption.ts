/**
 * What a member made by hand leaves to ours: data that belongs to user root, as its containers ran as that. Volumes that Kubernetes gives to a group are
 * readable anyway; others, such as folders of a node, are not. Nothing else here runs as root, and this only while `adopt` is set.
 */
import type * as k8s from "@pulumi/kubernetes";

import type { EtcdOptions } from "../config/options";
import { completed } from "../config/resources";
import { CONFINED, SMALL, USER } from "../shared/pod";
import { DATA } from "../shared/volumes";

export function ownership(options: EtcdOptions): k8s.types.input.core.v1.Container[] {
    if (!options.adopt || options.podSecurity !== "fixed") {
        return [];
    }
    return [
        {
            name: "ownership",
            image: options.toolboxImage,
            imagePullPolicy: options.imagePullPolicy,
            command: ["/bin/busybox", "chown", "-R", `${USER}:${USER}`, DATA.mountPath],
            securityContext: {
                ...CONFINED,
                runAsUser: 0,
                runAsNonRoot: false,
                capabilities: { drop: ["ALL"], add: ["CHOWN", "DAC_OVERRIDE"] },
            },
            volumeMounts: [DATA],
            resources: completed(SMALL, options.helperResources),
        },
    ];
}
