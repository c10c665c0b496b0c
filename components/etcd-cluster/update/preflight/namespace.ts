/**
 * Detects a missing namespace. The provider would retry each object for a minute, in case the program is creating the namespace,
 * and a preview would report nothing. With this check a preview warns, and `pulumi up` stops before it creates anything.
 */
import * as pulumi from "@pulumi/pulumi";

import { poll } from "../../util/poll";
import { rejectionOf, type Connect } from "../api/api-server";
import { kubectlFor } from "../api/commands";

/** How long to wait for a namespace that the same program creates without a dependency. */
const WAIT_SECONDS = 10;

/** Throws, or in a preview warns, if the namespace does not exist. `shown` is its name in messages. */
export async function checkNamespace(connect: Connect, name: string, shown = name): Promise<void> {
    const api = await connect();
    // Most users of a namespace may read it, and any other failure is no reason to stop.
    const isMissing = async () => api && (await rejectionOf(api.core.readNamespace({ name })))?.reason === "NotFound";
    if (!(await isMissing())) {
        return;
    }
    const command = `To create it:\n  ${kubectlFor(api)} create namespace ${shown}`;
    if (pulumi.runtime.isDryRun()) {
        void pulumi.log.warn(
            `namespace ${shown} does not exist. Unless this program creates it, pulumi up will fail. ${command}`,
        );
        return;
    }
    if (await poll({ limitMs: WAIT_SECONDS * 1000 }, async () => !(await isMissing()))) {
        return;
    }
    throw new Error(
        `refused, nothing was created: namespace ${shown} does not exist. ${command}\nIf this program creates it, make the cluster depend on that resource.`,
    );
}

/** The cluster does not follow the provider's namespace, and cannot move later. `preferred` is that namespace, or the context's. */
export function warnIfOtherNamespace(name: string, preferred: string | undefined): void {
    if (name === "default" && preferred && preferred !== name) {
        void pulumi.log.warn(
            `etcd will be created in the namespace default, although the Kubernetes provider or its context selects ${preferred}. It cannot move later. To create it in ${preferred}: pulumi config set namespace ${preferred}`,
        );
    }
}
