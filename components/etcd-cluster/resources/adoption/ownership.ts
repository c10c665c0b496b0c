/**
 * An adopted StatefulSet leaves data that is owned by root. Kubernetes applies fsGroup to most volume types, but not to
 * some, such as host directories, so an init container changes the owner. It is the only container that runs as root,
 * and it exists only while `adopt` is set.
 */
import type * as k8s from "@pulumi/kubernetes";

import { withDefaultResources } from "../../settings/formats/resources";
import type { Options } from "../../settings/options";
import { RESTRICTED, SMALL, USER } from "../pods/pod";
import { DATA } from "../pods/volumes";

export function ownershipContainers(
    options: Options<"adopt" | "toolboxImage" | "imagePullPolicy" | "helperResources">,
): k8s.types.input.core.v1.Container[] {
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
                ...RESTRICTED,
                runAsUser: 0,
                runAsNonRoot: false,
                capabilities: { drop: ["ALL"], add: ["CHOWN", "DAC_OVERRIDE"] },
            },
            volumeMounts: [DATA],
            resources: withDefaultResources(SMALL, options.helperResources),
        },
    ];
}
