/**
 * Guards changes of `version`. etcd allows an upgrade by one minor version, any change of patch, reverting an unfinished upgrade,
 * and from 3.6 on an explicit downgrade by one minor version. etcd refuses other changes too, but only after the first member has
 * restarted.
 */
import { DEFAULT_IMAGES, FORMAT_8_IMAGES } from "../../settings/formats/default-images";
import { input, resolved } from "../../settings/options";
import { usesDefaultVersion } from "../../settings/topics/images";
import type { Change, Guard } from "./guard";

/** The first version that can convert its data to the format of the previous minor version. */
const DOWNGRADES_FROM = "3.6.0";

/** The recorded `version` of a stack that sets none. */
const DEFAULT = "default";

/**
 * The hook runs before the program can read the stack's default images. So the component records the default minor version too, in
 * this input, which keeps its first value. Stacks up to format 8 lack it, and all have the same default minor version.
 */
export const DEFAULT_VERSION_INPUT = "defaultVersion";

const anyPatchOf = (version: string): string => version.replace(/\d+$/, "x");

/** The versions that the previous update and this one ask for. */
function versionsOf({ before, after }: Change): Record<"attempted" | "desired", string | undefined> {
    const byDefault = before[DEFAULT_VERSION_INPUT] ?? anyPatchOf(FORMAT_8_IMAGES.version);
    const named = (version: unknown) => (version === DEFAULT ? byDefault : version) as string | undefined;
    return { attempted: named(before.version), desired: named(after.version) };
}

function versionRefusals(change: Change): string[] {
    const { before, after, outputs } = change;
    if (before.version === DEFAULT && after.version === DEFAULT) {
        return [];
    }
    // The version that all members run is missing if the last `pulumi up` failed.
    const running = outputs.version as string | undefined;
    const { attempted, desired } = versionsOf(change);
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

/** Whether the update is known to change the version. A default is recorded without its patch, so any patch may be it. */
export function changesVersion(change: Change): boolean {
    const { attempted, desired } = versionsOf(change);
    const from = String(change.outputs.version ?? attempted);
    const to = String(desired);
    return from.endsWith(".x") || to.endsWith(".x") ? minorIndex(from) !== minorIndex(to) : from !== to;
}

export const VERSION_GUARD: Guard = {
    record: (options, args) => ({
        version: usesDefaultVersion(args) ? DEFAULT : input(options, "version"),
        [DEFAULT_VERSION_INPUT]: anyPatchOf(DEFAULT_IMAGES.version),
        allowDowngrade: resolved(options, ["allowDowngrade"], ({ allowDowngrade }) => allowDowngrade || undefined),
    }),
    refusals: versionRefusals,
};
