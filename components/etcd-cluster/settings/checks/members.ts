import { MAX_NAME_LENGTH, MAX_REPLICAS, memberHost } from "../../names";
import { conflict, requestsAboveLimits, warning, type FeatureCheck } from "./findings";

/** The limit for a DNS name, and therefore for a member's host name. */
const MAX_HOST_LENGTH = 253;

export const MEMBER_CHECKS: FeatureCheck[] = [
    conflict(["clusterDomain", "name", "namespace"], ({ name, namespace, clusterDomain }) => {
        const { length } = memberHost(name, MAX_REPLICAS - 1, namespace, clusterDomain);
        return (
            length > MAX_HOST_LENGTH &&
            `The host name <name>-0.<name>.<namespace>.svc.<clusterDomain> has ${length} characters, and the limit is ${MAX_HOST_LENGTH}. Shorten name or namespace.`
        );
    }),
    conflict(
        ["name", "backup", "defragmentation", "replaceLostMemberAfter"],
        ({ name, backup, defragmentation, replaceLostMemberAfter }) => {
            const hasJobs = backup !== undefined || defragmentation !== "off" || replaceLostMemberAfter !== "off";
            return (
                hasJobs &&
                name.length > MAX_NAME_LENGTH &&
                `With backup, defragmentation or replaceLostMemberAfter, the CronJob names limit it to ${MAX_NAME_LENGTH} characters. Shorten it, or disable those.`
            );
        },
    ),
    conflict(["resources"], ({ resources }) => requestsAboveLimits("resources", resources)),
    // An even `initialClusterSize` does no harm, because the remaining members join at once.
    warning(
        ["replicas"],
        ({ replicas }) =>
            replicas % 2 === 0 &&
            `replicas is ${replicas}: the cluster tolerates the loss of ${replicas / 2 - 1}, the same as with ${replicas - 1}, and has one more member that can fail. This is safe, but an odd number (${replicas - 1} or ${replicas + 1}) is better.`,
    ),
    // The program has no permission to list nodes, so it cannot check that there are enough.
    warning(
        ["affinity"],
        ({ affinity, replicas }) =>
            affinity === "hard" &&
            replicas > 1 &&
            `affinity is hard: ${replicas} members need ${replicas} nodes that they can be scheduled on. With fewer, some pods stay Pending and pulumi up fails. A member whose node is lost also needs a spare node to return. Running members are not affected.`,
    ),
];
