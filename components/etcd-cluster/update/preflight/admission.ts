/**
 * Keeps an update from stopping a serving member whose new pod could not start. The StatefulSet is checked before it gets a new
 * template, because a drain would use that too. The Jobs that stop members are checked again: they may not create pods, so they cannot ask.
 */
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import { findObstacles, type Obstacle, type Questions } from "../../new-pod/obstacles";
import type { Context } from "../../resources/shared/context";
import { poll } from "../../util/poll";
import { redacted } from "../../util/redact";
import { membersOf, readSecretMetadata, rejectionOf, tryRequest, type ApiServer } from "../api/api-server";

/** How long to wait for a PriorityClass, quota or Secret that the same program creates without a dependency. */
const WAIT_SECONDS = 10;

type Find = () => Promise<Obstacle | undefined>;

/** A preview only warns, because it has not applied the program's other resources. Without `previous`, no member is stopped. */
export async function checkTemplate(
    api: ApiServer,
    context: Context,
    next: V1StatefulSet,
    previous?: V1StatefulSet,
): Promise<void> {
    const isPreview = pulumi.runtime.isDryRun();
    // The update itself creates the mounted objects, and renews any certificate but the user's own.
    const mayPass = ({ kind, secret }: Obstacle) =>
        kind === "missing" || (secret !== undefined && context.options.tls !== "secret");
    const isTentative = isPreview || previous === undefined;
    const find: Find = async () =>
        (await findObstacles(questionsTo(api, next), next, previous)).find((each) => !(isTentative && mayPass(each)));
    const obstacle = await find();
    if (obstacle === undefined) {
        return;
    }
    const isHarmful = async () =>
        obstacle.kind === "common-name" || (previous && (await readServing(api, next))?.length !== 0);
    if (!isPreview && (await isHarmful())) {
        return refuseUnlessCleared(find, context);
    }
    const warning = `${obstacle.cause}. Unless this program fixes that, pulumi up will probably fail. ${obstacle.remedy}`;
    void pulumi.log.warn(redacted(warning, await context.secrets));
}

/** Checks the live StatefulSet before a rollout or a restore. Either may restart etcd in its pod, but only a rollout replaces pods. */
export async function checkBeforeJob(
    api: ApiServer,
    context: Context,
    place: { name: string; namespace: string },
    isRollout: boolean,
): Promise<void> {
    const set = await tryRequest(api.apps.readNamespacedStatefulSet(place));
    const serving = set?.spec && (await readServing(api, set));
    if (!serving?.length) {
        return;
    }
    const isOutdated = ({ metadata }: V1Pod) =>
        metadata?.labels?.["controller-revision-hash"] !== set!.status?.updateRevision;
    const replacesPods =
        isRollout && (serving.some(isOutdated) || context.options.confirmStorageMigration !== undefined);
    const applies = ({ kind }: Obstacle) => kind === "certificate" || (replacesPods && kind !== "common-name");
    await refuseUnlessCleared(
        async () => (await findObstacles(questionsTo(api, set!), set!, set)).find(applies),
        context,
    );
}

async function refuseUnlessCleared(find: Find, { secrets }: Context): Promise<void> {
    let obstacle: Obstacle | undefined;
    await poll({ limitMs: WAIT_SECONDS * 1000 }, async () => {
        obstacle = await find();
        return obstacle === undefined;
    });
    if (obstacle) {
        const error = `refused, no member was stopped: ${obstacle.cause}. ${obstacle.remedy}\nThen run pulumi up again. See ${obstacle.manual}.`;
        throw new Error(redacted(error, await secrets));
    }
}

/** The Ready pods. Undefined if they cannot be read. */
async function readServing({ core }: ApiServer, { metadata }: V1StatefulSet): Promise<V1Pod[] | undefined> {
    const pods = await tryRequest(membersOf(core, metadata!.namespace!, metadata!.name!));
    return pods?.filter(({ status }) =>
        status?.conditions?.some((each) => each.type === "Ready" && each.status === "True"),
    );
}

function questionsTo({ core }: ApiServer, { metadata }: V1StatefulSet): Questions {
    const namespace = metadata!.namespace!;
    return {
        dryRun: async (body) =>
            (await rejectionOf(core.createNamespacedPod({ namespace, body, dryRun: "All" })))?.message ?? "",
        listQuotas: async () => (await core.listNamespacedResourceQuota({ namespace })).items,
        async isMissing(kind, name) {
            const request =
                kind === "Secret"
                    ? readSecretMetadata(core, namespace, name)
                    : core.readNamespacedConfigMap({ namespace, name });
            return (await rejectionOf(request))?.reason === "NotFound";
        },
        readSecret: (name) => core.readNamespacedSecret({ namespace, name }),
        // The program cannot ask etcd, and the users of `clients` have random names.
        listEtcdUsers: async () => [],
    };
}
