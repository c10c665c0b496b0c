/**
 * Guards changes of `version`. etcd allows an upgrade by one minor version, any change of patch, reverting an unfinished upgrade,
 * and from 3.6 on an explicit downgrade by one minor version. etcd refuses other changes too, but only after the first member has
 * restarted.
 */
import { DEFAULT_IMAGES } from "../../settings/formats/default-images";
import { input, resolved } from "../../settings/options";
import type { Change, Guard } from "./guard";

/** The first version that can convert its data to the format of the previous minor version. */
const DOWNGRADES_FROM = "3.6.0";

function versionRefusals({ before, after, outputs }: Change): string[] {
    // The version that all members run is missing if the last `pulumi up` failed.
    const running = outputs.version as string | undefined;
    const attempted = before.version as string | undefined;
    const desired = after.version as string | undefined;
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
export function changesVersion({ before, after, outputs }: Change): boolean {
    const from = String(outputs.version ?? before.version);
    const to = String(after.version);
    return from.endsWith(".x") || to.endsWith(".x") ? minorIndex(from) !== minorIndex(to) : from !== to;
}

export const VERSION_GUARD: Guard = {
    record: (options, args) => ({
        // The stack's default patch is known only once the component is registered.
        version:
            (args.version ?? args.image) === undefined
                ? DEFAULT_IMAGES.version.replace(/\d+$/, "x")
                : input(options, "version"),
        allowDowngrade: resolved(options, ["allowDowngrade"], ({ allowDowngrade }) => allowDowngrade || undefined),
    }),
    refusals: versionRefusals,
};
