/** `restore`: replaces the cluster's data with a backup, a point of the continuous backups, or a snapshot file. */
import { describePoint, resolvePoint } from "../archive/pod";
import { readListing } from "../backup/listing";
import { backupsIn, type ListedBackup } from "../backup/table";
import type { Cluster } from "../cluster/cluster";
import { endOf, hasAlarm, hasQuorum, memberAt, objectOf, readView, type Member, type View } from "../cluster/view";
import { awaitSuccessor, deleteVolume } from "../cluster/wait";
import { isLost } from "../doctor/quorum";
import { follow, replacementPlan, resumable, type RecoveryOptions } from "../recovery/follow";
import { isCompleted, makeRequest, newNonce, refuseUnlessSupported, type Request } from "../recovery/request";
import { confirm } from "../support/confirm";
import { EXIT, Refusal, UsageError } from "../support/errors";
import { say } from "../support/output";
import { restorePrefix } from "./restore-prefix";
import { checkSnapshot, upload, UPLOADED } from "./snapshot";

const FROM_BACKUP = "backup:";
const FROM_ARCHIVE = "archive:";

export interface RestoreOptions extends RecoveryOptions {
    to?: string;
    prefix?: string;
}

export function restore(cluster: Cluster, options: RestoreOptions, given?: string): Promise<number> {
    const { to, prefix, member, replace } = options;
    if ((to === undefined) === (given === undefined)) {
        throw new UsageError("give either a source such as backup:latest, or --to with a time, a revision or latest.");
    }
    const source = given ?? `${FROM_ARCHIVE}${to!.replace(FROM_ARCHIVE, "")}`;
    if (prefix === undefined) {
        return restoreAll(cluster, options, source);
    }
    if (prefix === "" || !source.startsWith(FROM_ARCHIVE) || member !== undefined || replace) {
        throw new UsageError(
            "--prefix needs a prefix that is not empty and --to, and takes neither --member nor --replace.",
        );
    }
    return restorePrefix(cluster, options, prefix, source);
}

/** What a source in the store resolves to. `name` is for the restore Job. */
async function lookUp(view: View, source: string): Promise<{ name: string; text: string }> {
    if (source.startsWith(FROM_ARCHIVE)) {
        const point = await resolvePoint(view, source);
        return { name: point.name, text: describePoint(point) };
    }
    const { name } = choose(view, backupsIn(await readListing(view.cluster)), source.slice(FROM_BACKUP.length));
    return { name, text: `the backup ${name}` };
}

async function restoreAll(cluster: Cluster, options: RecoveryOptions, source: string): Promise<number> {
    const replays = source.startsWith(FROM_ARCHIVE);
    const snapshot = replays || source.startsWith(FROM_BACKUP) ? undefined : await checkSnapshot(source);
    const purpose = `restore ${snapshot?.sha256 ?? source}`;
    const view = await readView(cluster);
    const earlier = resumable(view, purpose, options);
    if (earlier) {
        const state = isCompleted(view, earlier)
            ? "which has already replaced the data. To restore once more, run this again afterwards"
            : "which is pending";
        const plan = [`This finishes the earlier restore, ${state}.`, ...replacementPlan(view, options)];
        const goesOn = await confirm(cluster.name, { ...options, yes: options.yes || !options.replace }, plan);
        return goesOn ? follow(cluster, earlier, options) : EXIT.ok;
    }
    refuseImpossible(view, snapshot !== undefined);
    let target = targetOf(view, options);
    const backup = snapshot ? undefined : await lookUp(view, source);
    const isRollback = hasQuorum(view);
    const plan = [
        `This replaces all data with ${backup?.text ?? source}. All later writes are lost.`,
        ...(isRollback
            ? [
                  "The cluster is serving. Client writes are stopped and a safety backup is taken, and then all members restart.",
              ]
            : survivorWarning(view)),
        ...(target.report
            ? []
            : [`No pod runs, so the PVC of ${target.name} is deleted first, with any newer writes on it.`]),
        ...replacementPlan(view, options),
    ];
    if (!(await confirm(cluster.name, options, plan))) {
        return EXIT.ok;
    }
    const recheck = async () => {
        const current = await readView(cluster);
        if (hasQuorum(current) !== isRollback || current.state?.formed !== view.state?.formed) {
            throw new Refusal("the cluster's state has just changed. Run the command again.");
        }
        return current;
    };
    if (!target.report) {
        target = memberAt(await recheck(), target.ordinal);
        if (!target.report) {
            await deleteVolume(cluster, target);
            target = memberAt(
                await awaitSuccessor(cluster, target, ({ report }) => report !== undefined),
                target.ordinal,
            );
        }
    }
    if (snapshot) {
        await upload(cluster, target, source, snapshot);
    }
    const nonce = newNonce();
    const request: Request = {
        request: `${target.ordinal} ${nonce} ${backup ? `backup-${nonce}.db` : UPLOADED}`,
        purpose,
        backup: backup?.name,
        replays: replays ? "yes" : undefined,
        confirmation: isRollback ? `${backup!.name}@${view.state!.formed}` : undefined,
    };
    await makeRequest(await recheck(), request);
    say("- requested. Ctrl-C does not stop the restore.");
    return follow(cluster, request, options);
}

function survivorWarning({ members, cluster }: View): string[] {
    const survivor = members.find((member) => member.report && !isLost(member));
    return survivor
        ? [
              `${survivor.name} still has data, which is probably newer. To use that instead: ${cluster.command("recover")}`,
          ]
        : [];
}

function refuseImpossible(view: View, isFile: boolean): void {
    const { names } = view.cluster;
    refuseUnlessSupported(view, "docs/disaster-recovery.md, 'Restore a backup'");
    const pulumis = objectOf(view, "Job", names.restore);
    if (pulumis && !endOf(pulumis)) {
        throw new Refusal(`pulumi up has started a restore, in Job ${names.restore}. Wait for it, or delete that Job.`);
    }
    if (isFile && hasQuorum(view)) {
        throw new Refusal(
            "the cluster has a quorum, and only a backup can replace a serving cluster's data. Restore the file into a new stack.",
        );
    }
    if (!isFile && !objectOf(view, "Job", names.restoreTemplate)) {
        throw new Refusal("backups are not enabled for this cluster. See docs/backups.md, 'Enable backups'.");
    }
    if (hasAlarm(view, "CORRUPT")) {
        throw new Refusal(
            "under alarm CORRUPT no safety backup is possible. See docs/troubleshooting.md, 'Alarm CORRUPT'.",
        );
    }
}

/** A running member, by preference one with an empty volume. A pod that cannot run must get a new volume first. */
function targetOf(view: View, { member, replace = [] }: RecoveryOptions): Member {
    const running = view.members.filter(({ report }) => report);
    const chosen =
        member === undefined ? (running.find(({ report }) => !report!.hasData) ?? running[0]) : memberAt(view, member);
    if (chosen?.report) {
        return chosen;
    }
    const ordinal = member ?? replace[0];
    if (running.length > 0 || ordinal === undefined || !replace.includes(ordinal)) {
        throw new Refusal(
            "a restore needs a running pod. If no pod runs because the volumes are lost for good, name them with --replace, such as --replace 0,1,2.",
        );
    }
    return memberAt(view, ordinal);
}

/** Follows scripts/backup/lib/choice.sh: a name selects a backup of any cluster, and a time only one of this cluster ID. */
export function choose({ cluster, state }: View, all: ListedBackup[], selector: string): ListedBackup {
    const named = all.find(({ name }) => name === selector.replace(/\.(json|db.*)$/, ""));
    if (named) {
        return named;
    }
    const list = `Choose one by name: ${cluster.command("backup list")}`;
    const isTime =
        /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/.test(selector) &&
        !Number.isNaN(Date.parse(selector));
    if (selector !== "latest" && !isTime) {
        throw new UsageError(
            `backup:${selector} is neither latest, nor a time with its zone such as 2026-11-27T03:00:00Z, nor a backup's name. ${list}`,
        );
    }
    const own = all.filter((backup) => backup.cluster === cluster.name);
    const ids = [...new Set(own.map(({ clusterId }) => clusterId))];
    const id = /^[0-9a-f]+$/.test(state?.formed ?? "") ? state!.formed : ids.length === 1 ? ids[0] : undefined;
    const limit = isTime ? new Date(selector).toISOString().replace(/[-:]|\.\d+/g, "") : "9";
    const matches = own.filter(({ clusterId, time }) => clusterId === id && time <= limit);
    const newest = matches.at(-1);
    if (!newest) {
        throw new Refusal(
            `no backup of this cluster ID matches backup:${selector}. Every restore creates a new ID. ${list}`,
        );
    }
    if (matches.some(({ revision }) => BigInt(revision) > BigInt(newest.revision))) {
        throw new Refusal(
            `the newest backup is ambiguous: ${newest.name} was taken last, but an earlier one has a higher revision. ${list}`,
        );
    }
    return newest;
}
