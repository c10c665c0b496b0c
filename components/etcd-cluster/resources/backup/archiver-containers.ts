/** The containers that run backup-restore/. Each has the credentials of either the store or the members, never both. */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { ARCHIVER_SCRIPT } from "../../../../backup-restore/contract";
import { initContainers, scriptCommand } from "../pods/pod";
import type { Variables } from "../pods/variables";
import { etcdImageContainer, storeContainer, type RestoringOptions, type StoreOptions } from "./store-pod";

type Container = k8s.types.input.core.v1.Container;

const CA_DIRECTORY = "/toolbox/certificates";

/** An init container that copies files from its image into the toolbox, for the program in the Node.js image. */
const copying = (options: StoreOptions, name: string, image: Container["image"], commands: string): Container => ({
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

export const storeTools = (options: StoreOptions): Container =>
    copying(options, "store-tools", options.images.rclone, `${copyTools("rclone")}; ${COPY_CAS}`);

export const programTools = (options: StoreOptions): Container[] => [
    copying(options, "etcd-tools", options.images.etcd, copyTools("etcd etcdctl etcdutl")),
    storeTools(options),
];

/** A container with the store's credentials. */
export const storeProgram = (options: StoreOptions, name: string, command: string[], env: Variables): Container =>
    running(
        options,
        command,
        storeContainer(options, ARCHIVER_SCRIPT, name, [
            ...env,
            { name: "SSL_CERT_DIR", value: `${CA_DIRECTORY}:/etc/ssl/certs` },
        ]),
    );

export const courier = (options: StoreOptions, env: Variables): Container =>
    storeProgram(options, "courier", ["courier"], env);

/** A container with the root password. It runs temporary etcds, so it has as much memory as a member. */
export const programContainer = (
    options: RestoringOptions,
    name: string,
    command: string[],
    env: Variables,
): Container =>
    running(
        options,
        command,
        etcdImageContainer(options, ARCHIVER_SCRIPT, name, [
            ...env,
            { name: "STACK", value: `${pulumi.getProject()}/${pulumi.getStack()}` },
        ]),
    );

function running(options: StoreOptions, command: string[], container: Container): Container {
    return {
        ...container,
        image: options.images.node,
        command: [...scriptCommand(ARCHIVER_SCRIPT), ...command],
    };
}
