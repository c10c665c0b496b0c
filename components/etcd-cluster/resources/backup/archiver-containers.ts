/** The containers that run backup-restore/. Each has the credentials of either the store or the members, never both. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { ARCHIVER_SCRIPT } from "../../../../backup-restore/contract";
import { withDefaultResources } from "../../settings/formats/resources";
import { goMemoryLimit } from "../../settings/options/sizing";
import { scriptContainer } from "../pods/job-pod";
import { initContainers, scriptCommand } from "../pods/pod";
import type { JobPodOptions } from "../pods/templates";
import type { Variables } from "../pods/variables";
import { rootLoginMounts, scriptMounts } from "../pods/volumes";
import { storeEnvironment } from "./store";
import { storeVolumes, volumeJobVariables, WORK, type EtcdPodOptions, type StoreOptions } from "./store-pod";

type Container = k8s.types.input.core.v1.Container;

const REQUESTS = { cpu: "50m", memory: "128Mi" };
const CA_DIRECTORY = "/toolbox/certificates";

/** An init container that copies files from its image into the toolbox, for the program in the Node.js image. */
const copying = (options: JobPodOptions, name: string, image: Container["image"], commands: string): Container => ({
    ...initContainers(options)[0],
    name,
    image,
    command: ["/toolbox/sh", "-ec", `PATH=/toolbox:$PATH; ${commands}`],
});

/** The image of etcd 3.4 has no etcdutl. */
const copyTools = (tools: string): string =>
    `for tool in \`which ${tools}\`; do [ -e "/toolbox/\`basename $tool\`" ] || cp $tool /toolbox/; done`;

/** Copies the CAs that rclone's own image trusts, from their paths in Alpine, Debian, Red Hat and SUSE. */
const COPY_CAS = `mkdir -p ${CA_DIRECTORY}; cat /etc/ssl/certs/*.crt /etc/ssl/certs/*.pem /etc/pki/tls/certs/*.crt /etc/ssl/*.pem >${CA_DIRECTORY}/all.crt 2>/dev/null || true`;

export const storeTools = (options: JobPodOptions): Container =>
    copying(options, "store-tools", options.images.rclone, `${copyTools("rclone")}; ${COPY_CAS}`);

export const etcdTools = (options: JobPodOptions): Container =>
    copying(options, "etcd-tools", options.images.etcd, copyTools("etcd etcdctl etcdutl"));

export const programTools = (options: JobPodOptions): Container[] => [etcdTools(options), storeTools(options)];

/** A container in the Node.js image that runs a command of the program. */
export const commandContainer = (options: JobPodOptions, command: string[], container: Container): Container =>
    scriptContainer(options, ARCHIVER_SCRIPT, {
        image: options.images.node,
        command: [...scriptCommand(ARCHIVER_SCRIPT), ...command],
        ...container,
    });

/** A container with the store's credentials. */
export function storeProgram(options: StoreOptions, name: string, command: string[], env: Variables): Container {
    const { backup } = options;
    const cas = { name: "SSL_CERT_DIR", value: `${CA_DIRECTORY}:/etc/ssl/certs` };
    return commandContainer(options, command, {
        name,
        env: [...env, cas, ...storeEnvironment(backup), ...volumeJobVariables(options)],
        resources: withDefaultResources({ requests: REQUESTS, limits: { memory: "1Gi" } }, options.helperResources),
        volumeMounts: [...scriptMounts, ...storeVolumes(backup).map(({ mount }) => mount)],
    });
}

export const courier = (options: StoreOptions, env: Variables): Container =>
    storeProgram(options, "courier", ["courier"], env);

/** A container with the root password. It runs temporary etcds, so it has as much memory as a member. */
export function programContainer(options: EtcdPodOptions, name: string, command: string[], env: Variables): Container {
    // A LimitRange may cap the ratio of limit to request. With a member's default request, it admits this container if it admits a member.
    const defaults = withDefaultResources(
        { requests: { ...REQUESTS, memory: "256Mi" } },
        { limits: options.resources.limits },
    );
    return commandContainer(options, command, {
        name,
        env: [
            ...env,
            { name: "STACK", value: `${pulumi.getProject()}/${pulumi.getStack()}` },
            { name: "GOMEMLIMIT", value: goMemoryLimit(options) },
        ],
        resources: withDefaultResources(defaults, { requests: options.helperResources?.requests }),
        volumeMounts: [...rootLoginMounts(options), WORK],
    });
}
