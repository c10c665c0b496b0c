/** Finds out whether an update would take the backups away from a store that has worked. */
import type { V1Container, V1PodSpec } from "@kubernetes/client-node";
import { isDeepStrictEqual } from "util";

import { namesOf } from "../../names";
import { backupPod } from "../../resources/backup/cron-job";
import { RESTORING_KEYS, withBackup } from "../../resources/backup/store-pod";
import type { Context } from "../../resources/shared/context";
import { input } from "../../settings/options";
import { known } from "../../util/awaiting";
import { rejectionOf, tryRequest } from "../api/api-server";
import { connectTo, hasEngine } from "../api/connect";

/** The CronJob has the last settings that passed the check. If it cannot be read, a stack that is not new may have one. */
export async function leavesWorkingStore({ options, parent, isFirst }: Context): Promise<boolean> {
    if (!hasEngine() || (await isFirst)) {
        return false;
    }
    const api = await connectTo(parent);
    const namespace = await known<string>(input(options, "namespace"));
    const desired = await known<V1PodSpec>(withBackup(options, RESTORING_KEYS, (plain) => backupPod(plain, "").spec));
    if (!api || namespace === undefined || !desired) {
        return true;
    }
    const request = api.batch.readNamespacedCronJob({ name: namesOf(options.name).backup, namespace });
    const live = (await tryRequest(request))?.spec?.jobTemplate.spec?.template.spec;
    return live ? usesOtherStore(live, desired) : (await rejectionOf(request))?.reason !== "NotFound";
}

export const usesOtherStore = (a: V1PodSpec, b: V1PodSpec): boolean =>
    !isDeepStrictEqual(storeAccess(a), storeAccess(b));

const STORE_VARIABLE = /^(DESTINATION|ENCRYPTED_WITH|STORE_.*|RCLONE_.*)$/;
const STORE_VOLUMES = ["store", "backup-key", "backup"];

function storeAccess({ serviceAccountName, initContainers = [], containers, volumes = [] }: V1PodSpec): unknown[] {
    const publish: Partial<V1Container> = containers.find(({ name }) => name === "publish") ?? {};
    const { env = [] } = publish;
    // rclone's image. Up to format 8, the CronJob ran its steps in it.
    const { image } = initContainers.find(({ name }) => name === "store-tools") ?? publish;
    const variables = env
        .filter(({ name }) => STORE_VARIABLE.test(name))
        .map(({ name, value = "" }) => `${name}=${value}`);
    const sources = volumes
        .filter(({ name }) => STORE_VOLUMES.includes(name))
        .map(
            ({ name, secret, persistentVolumeClaim }) =>
                `${name}=${secret?.secretName ?? persistentVolumeClaim?.claimName}`,
        );
    return [serviceAccountName, image, variables.sort(), sources.sort()];
}
