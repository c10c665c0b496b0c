/**
 * Changes the data of a client's Secret in place. The provider would delete the Secret and create it again, unless the user's provider
 * has `enableSecretMutable`. So Pulumi ignores the data, a counter in an annotation makes it plan an update, and that update's hook
 * writes the data. The counter follows the live Secret, so the next update finishes or reverts an interrupted one.
 */
import type { V1Secret } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "util";

import type { Context, InPlace, SecretInputs } from "../../resources/shared/context";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { rejectionOf, tryRequest, type ApiServer } from "../api/api-server";
import { connectTo, hasEngine } from "../api/connect";

const DATA_CHANGES = "etcd-cluster/data-changes";

/** The provider fails to ignore a key with a hyphen, which someone else may have added, and then replaces the Secret. */
const IGNORABLE_KEY = /^\w+$|\./;

/** `context` is available once the component has been constructed. */
export function secretData(context: () => Context): InPlace {
    let connection: Promise<ApiServer | undefined> | undefined;
    return async (resource, args) => {
        const api = hasEngine() ? await (connection ??= connectTo(context().parent)) : undefined;
        return api ? planInPlace(api, resource, args) : { args, opts: {} };
    };
}

export async function planInPlace(api: ApiServer, resource: string, args: SecretInputs): ReturnType<InPlace> {
    const { metadata } = args;
    const place = await known<{ name: string; namespace: string }>({
        name: metadata.name,
        namespace: metadata.namespace,
    });
    if (!place) {
        return { args, opts: {} };
    }
    const request = api.core.readNamespacedSecret(place);
    const live = await tryRequest(request);
    // Kubernetes cannot change a Secret's type.
    if (!live || live.type !== args.type || !Object.keys(live.data ?? {}).every((key) => IGNORABLE_KEY.test(key))) {
        // The provider cannot update a deleted Secret, so the loss of its counter must not be a change.
        const isMissing = (await rejectionOf(request))?.reason === "NotFound";
        return { args, opts: isMissing ? { ignoreChanges: ["metadata.annotations"] } : {} };
    }
    const desired = known<Record<string, string>>(args.data);
    const counter = desired.then((data) => countChanges(live, data));
    const annotations = pulumi
        .all([metadata.annotations, counter])
        .apply(([own, count]) => (count === undefined ? own : { ...own, [DATA_CHANGES]: count }));
    const write = resourceHook(`${resource}-data`, async () => writeData(api, place, await desired), false);
    return {
        args: { ...args, metadata: { ...metadata, annotations: annotations as pulumi.Output<Record<string, string>> } },
        opts: { ignoreChanges: ["data"], hooks: { beforeUpdate: [write] } },
    };
}

/** Data that is not known yet counts as changed. */
function countChanges({ metadata, data }: V1Secret, desired?: Record<string, string>): string | undefined {
    const count = metadata?.annotations?.[DATA_CHANGES];
    return isDeepStrictEqual(data, desired) ? count : String((Number(count) || 0) + 1);
}

/** One request replaces all keys, so an application never reads a user name with another user's password. */
async function writeData(
    { core }: ApiServer,
    place: { name: string; namespace: string },
    data?: Record<string, string>,
): Promise<void> {
    const failure = (why: string): Error => new Error(`the Secret ${place.name} keeps its data: ${why}`);
    if (data === undefined) {
        throw failure("its new data is not known. Run pulumi up without --target.");
    }
    const body = [{ op: "add", path: "/data", value: data }];
    const request = core.patchNamespacedSecret({ ...place, body, fieldManager: "etcd-cluster" });
    if (!(await tryRequest(request))) {
        const cause = (await rejectionOf(request))?.message ?? "the API server does not answer";
        throw failure(`${cause}. Fix that, and run pulumi up again.`);
    }
}
