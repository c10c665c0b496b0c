/** The containers that the archiver and a restore from the archive share. The program never has the store's credentials. */
import type * as k8s from "@pulumi/kubernetes";

import { initContainers, scriptCommand } from "../../pods/pod";
import type { Variables } from "../../pods/variables";
import { etcdImageContainer, storeContainer, type RestoringOptions } from "../store-pod";
import { PROGRAM_MOUNT } from "./bundle";

type Container = k8s.types.input.core.v1.Container;

const PROGRAM_SCRIPT = "backup/archiver.sh";

/** Copies etcd's static binaries into the toolbox, so that the program can run them in the Node.js image. */
export function etcdTools(options: RestoringOptions): Container {
    const copy =
        'PATH=/toolbox:$PATH; for tool in etcd etcdctl etcdutl; do [ -e /toolbox/$tool ] || cp "`which $tool`" /toolbox/; done';
    return {
        ...initContainers(options)[0],
        name: "etcd-tools",
        image: options.image,
        command: ["/toolbox/sh", "-ec", copy],
    };
}

export const courier = (options: RestoringOptions, env: Variables): Container =>
    storeContainer(options, "backup/courier.sh", "courier", env);

/** It runs temporary etcds, so it has as much memory as a member. */
export function programContainer(options: RestoringOptions, name: string, command: string, env: Variables): Container {
    const container = etcdImageContainer(options, PROGRAM_SCRIPT, name, env);
    return {
        ...container,
        image: options.backup.nodeImage,
        command: [...scriptCommand(PROGRAM_SCRIPT), command],
        volumeMounts: [...(container.volumeMounts as k8s.types.input.core.v1.VolumeMount[]), PROGRAM_MOUNT],
    };
}
