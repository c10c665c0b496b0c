/**
 * Guards changes of `version`. etcd allows an upgrade by one minor version, any change of patch, reverting an unfinished upgrade,
 * and from 3.6 on an explicit downgrade by one minor version. etcd refuses other changes too, but only after the first member has
 * restarted.
 */
import { DEFAULT_IMAGES, DEFAULT_VERSIONS } from "../../settings/formats/default-images";
import { input, resolved } from "../../settings/options";
import { usesDefaultVersion } from "../../settings/topics/images";
import type { Change, Guard } from "./guard";

/** The first version that can convert its data to the format of the previous minor version. */
const DOWNGRADES_FROM = "3.6.0";

/** The recorded `version` of a stack that sets none. */
const DEFAULT = "default";

/** Up to format 8, such a stack has recorded its minor version, as in "3.6.x". */
const isDefault = (version: unknown): boolean => version === DEFAULT || String(version).endsWith(".x");

/** The hook runs before the program can read the stack's default, so `version` may be unset only if any default would be safe. */
function versionRefusals(change: Change): string[] {
    const { before, after, outputs } = change;
    if (after.version !== DEFAULT) {
        return refusalsOf(change, after.version as string | undefined);
    }
    const isSafe = isDefault(before.version) || DEFAULT_VERSIONS.every((each) => refusalsOf(change, each).length === 0);
    const current = String(outputs.version ?? before.version);
    return isSafe
        ? []
        : [
              `  version cannot be unset: the stack would go from ${current} to the default that it was created with, which may be a downgrade or skip a minor version. Set version to ${current}, or to the version that you want.`,
          ];
}

function refusalsOf({ before, after, outputs }: Change, desired?: string): string[] {
    // The version that all members run is missing if the last `pulumi up` failed.
    const running = outputs.version as string | undefined;
    // The newest default permits the fewest changes after a failure.
    const attempted = before.version === DEFAULT ? DEFAULT_IMAGES.version : (before.version as string | undefined);
    const from = minorIndex(running ?? attempted);
    const to = minorIndex(desired);
    if (from === undefined || to === undefined || from === to) {
        return [];
    }
    if (running === undefined) {
        // Some members may still run the previous version, so only reverting to it is safe.
        return to === from - 1 || (before.allowDowngrade === true && to === from + 1)
            ? []
            : [
                  `  version cannot be changed from ${attempted} to ${desired}: the last pulumi up failed, so members may still run the version before ${attempted}. Finish the change to ${attempted} first, or revert to the previous minor version.`,
              ];
    }
    if (to === from - 1 && from >= minorIndex(DOWNGRADES_FROM)!) {
        return after.allowDowngrade === true
            ? []
            : [
                  `  version cannot be changed from ${running} to ${desired}: this is a downgrade, and the members must convert their data first. To allow that, set allowDowngrade to true. See docs/operations.md, 'Downgrade etcd'.`,
              ];
    }
    if (to < from) {
        return [
            `  version cannot be changed from ${running} to ${desired}: all members have used the newer minor version, and the older etcd cannot read their data. Keep the version, or create a new stack and move the data.`,
        ];
    }
    return to === from + 1
        ? []
        : [
              `  version cannot be changed from ${running} to ${desired}: etcd upgrades one minor version at a time. Run pulumi up with each minor version in between. See docs/operations.md, 'Upgrade etcd'.`,
          ];
}

/** Numbers the minor versions consecutively. A change of major version counts as many steps, so it is refused. */
function minorIndex(version: unknown): number | undefined {
    const match = typeof version === "string" ? /^v?(\d+)\.(\d+)\./.exec(version) : null;
    return match ? Number(match[1]) * 1000 + Number(match[2]) : undefined;
}

/** Whether the update changes the version. A default counts as any patch of the newest default's minor version. */
export function changesVersion({ before, after, outputs }: Change): boolean {
    const versions = [outputs.version ?? before.version, after.version];
    if (!versions.some(isDefault)) {
        return versions[0] !== versions[1];
    }
    const [from, to] = versions.map((each) => minorIndex(each === DEFAULT ? DEFAULT_IMAGES.version : each));
    return from !== to && !(isDefault(before.version) && after.version === DEFAULT);
}

export const VERSION_GUARD: Guard = {
    record: (options, args) => ({
        version: usesDefaultVersion(args) ? DEFAULT : input(options, "version"),
        allowDowngrade: resolved(options, ["allowDowngrade"], ({ allowDowngrade }) => allowDowngrade || undefined),
    }),
    refusals: versionRefusals,
};
