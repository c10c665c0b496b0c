/**
 * Adds to the preview what an update reverts. Pulumi compares the program with the state, but applies the whole object, and so also
 * takes back what someone has changed with kubectl since the last update or refresh.
 */
import type { KubernetesObject } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "util";

import { known } from "../../util/awaiting";
import { redacted } from "../../util/redact";
import { tryRequest, type ApiServer, type ObjectReference } from "../api/api-server";

type Tree = Record<string, unknown>;

/** scaling.ts refuses to revert this field. */
const STATEFUL_SET_SIZE = "StatefulSet .spec.replicas";

const isTree = (value: unknown): value is Tree => typeof value === "object" && value !== null;

/** The paths of the declared fields that have changed since they were recorded. A list of another length counts as one field. */
export function driftedPaths(declared: unknown, recorded: unknown, live: unknown, path = ""): string[] {
    if (isDeepStrictEqual(recorded, live)) {
        return [];
    }
    if (!isTree(declared) || !isTree(recorded) || !isTree(live) || recorded.length !== live.length) {
        return [path];
    }
    return Object.keys(declared).flatMap((key) =>
        driftedPaths(
            declared[key],
            recorded[key],
            live[key],
            Array.isArray(declared) ? `${path}[${key}]` : `${path}.${key}`,
        ),
    );
}

/** The object as the API server sent it. The client library turns times into Dates, and renames the field `from`. */
async function readLive({ objects }: ApiServer, object: ObjectReference): Promise<unknown> {
    const live = await tryRequest(objects.read(object));
    return live && JSON.parse(JSON.stringify(live).replaceAll('"_from":', '"from":'));
}

/** Names no values, because they may be secret. */
export async function warnOfDrift(api: ApiServer, args: pulumi.ResourceHookArgs, secrets: string[]): Promise<void> {
    const declared = await known<ObjectReference>(args.oldInputs);
    const recorded = await known<KubernetesObject>(args.oldOutputs);
    const live = declared && recorded && (await readLive(api, declared));
    if (!declared || live === undefined) {
        return;
    }
    const { kind, metadata } = declared;
    const paths = driftedPaths(declared, recorded, live).filter((path) => `${kind} ${path}` !== STATEFUL_SET_SIZE);
    if (paths.length > 0) {
        const warning = `this update also overwrites changes to the ${kind} ${metadata.name} that Pulumi has not recorded: ${paths.join(", ")}. To keep them, put them into the settings first.`;
        await pulumi.log.warn(redacted(warning, secrets));
    }
}
