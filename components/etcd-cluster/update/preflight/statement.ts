/** Says in plain words what an update will do to the members. */
import { ordinalsOf } from "../../names";
import { versionOfImage } from "../../settings/formats/versions";

export interface Effect {
    /** The name of the StatefulSet. */
    name: string;
    from: number;
    to: number;
    /** The desired etcd version, if the preview knows it. */
    version?: string;
    /** How many of the remaining members get another pod template. */
    outdated: number;
    /** The fields of the template that change. Undefined if the preview does not know the new template. */
    fields?: string[];
    image?: { from: string; to: string };
    /** The target of a storage migration. */
    volumes?: string;
    /** The access that is taken away. */
    losses: string[];
    /** The value of `backup.beforeChange`, if a backup comes first. */
    backup?: string;
    /** A request that is not known to be finished. The pods decide whether an older one still counts. */
    recovery?: { source: string; isNew: boolean };
}

/** A smaller cluster has no quorum while one member restarts. */
const SMALLEST_AVAILABLE_SIZE = 3;
const MAX_NAMED_FIELDS = 4;

/** The names that would mislead. A pod's `volumes` are its scripts and keys, not its data. */
const FIELD_NAMES: Record<string, string> = { volumes: "mounted files", volumeMounts: "mounted files" };

const listOf = (items: string[]): string => new Intl.ListFormat("en-GB").format(items);
const members = (count: number): string => `${count} ${count === 1 ? "member" : "members"}`;

export function statementOf(effect: Effect): string {
    const { from, to, version, recovery } = effect;
    if (recovery?.isNew) {
        return `Recovers the cluster from ${recovery.source}, with ${members(to)}. There is no service until that is done.`;
    }
    const sentences =
        from === 0
            ? [`Starts ${members(to)}${version === undefined ? "" : ` with etcd ${version}`}.`]
            : [...describeScaling(effect), ...describeCauses(effect), describeRestarts(effect)];
    if (recovery) {
        sentences.push(
            `But if the recovery from ${recovery.source} is still pending, it runs, and interrupts service.`,
        );
    }
    return sentences.join(" ");
}

function countRestarts({ from, to, outdated, volumes, losses }: Effect): number {
    return volumes !== undefined || losses.length > 0 ? Math.min(from, to) : outdated;
}

function describeBackup({ backup }: Effect): string {
    if (backup === undefined) {
        return "without a backup";
    }
    return backup === "require" ? "after a backup" : "after a backup that may fail";
}

function describeScaling(effect: Effect): string[] {
    const { name, from, to } = effect;
    const ordinals = ordinalsOf(Math.max(from, to)).slice(Math.min(from, to));
    const pods = listOf(ordinals.map((ordinal) => `${name}-${ordinal}`));
    if (to < from) {
        return [`Removes ${pods} ${describeBackup(effect)}, which leaves ${members(to)}. The PVCs are kept.`];
    }
    return to > from ? [`Adds ${pods}, for ${members(to)}.`] : [];
}

function describeCauses({ image, fields = [], volumes, losses }: Effect): string[] {
    const others = fields.filter((field) => !(image && field === "image"));
    const names = [...new Set(others.map((field) => FIELD_NAMES[field] ?? field))];
    const more = names.length > MAX_NAMED_FIELDS ? [`${names.length - MAX_NAMED_FIELDS} more`] : [];
    return [
        ...(image ? [describeImage(image.from, image.to)] : []),
        ...(names.length > 0 ? [`Changes the pods' ${listOf([...names.slice(0, MAX_NAMED_FIELDS), ...more])}.`] : []),
        ...(volumes === undefined ? [] : [`Moves the members that are not there yet to volumes of ${volumes}.`]),
        ...(losses.length > 0 ? [`Ends the open watches of revoked access: ${losses.join("; ")}.`] : []),
    ];
}

function describeImage(from: string, to: string): string {
    const old = versionOfImage(from);
    const desired = versionOfImage(to);
    if (old === undefined || desired === undefined || old === desired) {
        return `Changes the etcd image from ${from} to ${to}.`;
    }
    const isUpgrade = old.localeCompare(desired, "en", { numeric: true }) < 0;
    return `${isUpgrade ? "Upgrades" : "Downgrades"} etcd from ${old} to ${desired}.`;
}

function describeRestarts(effect: Effect): string {
    const { to, fields, image, volumes, losses } = effect;
    const count = countRestarts(effect);
    if (count === 0) {
        return "No member restarts, and service continues.";
    }
    const isCertain = fields !== undefined || image !== undefined || volumes !== undefined || losses.length > 0;
    const verb = isCertain ? "Restarts" : "If a value that is not known yet changes the pods, restarts";
    const service = to < SMALLEST_AVAILABLE_SIZE ? "Each restart interrupts service." : "Service continues.";
    return `${verb} ${members(count)}${count > 1 ? " one at a time" : ""}, ${describeBackup(effect)}. ${service}`;
}
