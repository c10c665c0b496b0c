/** Notes on the clients that the members rejected recently. Such a client often sees only a timeout, and the cluster is healthy. */
import type { V1Pod } from "@kubernetes/client-node";

import { parseLog, CONTAINER, type LogCode } from "../../../components/etcd-cluster/for-cli";
import { isHealthy } from "../../cluster/evidence";
import { extractError } from "../../cluster/kubectl";
import { containerStatuses } from "../../cluster/pods";
import { clusterTime, etcdContainerStatus, type View } from "../../cluster/view";
import { formatAge, printable } from "../../terminal/output";
import { parseRejections, type Cause, type Rejection } from "./rejection-log";

export interface Note {
    /** A stable name, on which programs rely. */
    id: Cause | "more-clients" | "log-unreadable" | "logins-unchecked";
    text: string;
    address?: string;
    user?: string;
    /** The number of rejected attempts. */
    count?: number;
}

/** Whether the login in a user's Secret has just worked. A finding reports one that has not. */
export type KnownLogins = Map<string, boolean>;

const MINUTE = 60_000;
const RECENT_MINUTES = 15;
/** The kubelet may take this long to give the archiver or a Job a changed Secret. */
const SECRET_DELAY_MINUTES = 2;
const MAX_LINES = 5000;
const MAX_CLIENTS = 10;
const MAX_USER_LENGTH = 64;

const EXPLANATIONS: Record<Cause, string> = {
    "plain-http": "it sent plain HTTP, or something else that is not TLS. Use https:// and the CA in ca.crt.",
    "server-not-trusted":
        "it does not trust the members' certificate, usually because of an unknown CA. Give it the current ca.crt, and a host name that the certificate lists.",
    "certificate-missing": "it presented no client certificate. Give it the tls.crt and tls.key of its Secret.",
    "certificate-unknown-ca":
        "its certificate is from an unknown CA. Give it the current tls.crt and tls.key of its Secret.",
    "certificate-expired":
        "its certificate has expired or is not valid yet. Renew it, and make the client load it again.",
    "login-failed":
        "the user or the password is wrong. etcd does not log the address. Use the current login in its Secret.",
};

const WORKS_NOW =
    "the login in its Secret works now. The failures may be from before a repair, or from the doctor's own attempts. If they continue, make the application read its Secret again.";

export async function readRejectedClients(view: View, logins: KnownLogins = new Map()): Promise<Note[]> {
    const flags = [
        `--container=${CONTAINER}`,
        `--since=${RECENT_MINUTES + SECRET_DELAY_MINUTES}m`,
        `--tail=${MAX_LINES}`,
    ];
    // A pod that gave no report would only delay the diagnosis.
    const logs = await Promise.all(
        view.members
            .filter(({ report }) => report)
            .map(async ({ name }) => ({
                name,
                ...(await view.cluster.kubectl.run(["logs", name, ...flags], { seconds: 10 })),
            })),
    );
    const notes = rejectionNotes(view, logs.map(({ stdout }) => stdout).join("\n"), logins);
    const failed = logs.find(({ status }) => status !== 0);
    if (failed) {
        const reason = printable(extractError(failed.stderr));
        notes.push({
            id: "log-unreadable",
            text: `The log of ${failed.name} cannot be read, so rejected clients may be missing here: ${reason}`,
        });
    }
    return notes;
}

/** One note for each client and cause, the most recent first. */
function rejectionNotes(view: View, log: string, logins: KnownLogins): Note[] {
    const now = 1000 * (clusterTime(view) ?? 0);
    // A restart may have changed what the members accept, and the address of the previous pod is no longer known as ours.
    const starts = view.members.map((member) => +new Date(etcdContainerStatus(member)?.state?.running?.startedAt ?? 0));
    const since = Math.max(now - RECENT_MINUTES * MINUTE, ...starts);
    const ownLoginsUntil = lastOwnLoginFailure(view, log);
    const rejections = parseRejections(log)
        .filter(({ time, user }) => time >= since && (user !== "root" || time > ownLoginsUntil))
        .filter((rejection) => !isFromOwnPod(view, rejection))
        .filter(({ user }) => logins.get(user ?? "") !== false)
        .sort((a, b) => b.time - a.time);
    const clients = new Map<string, Rejection & { count: number }>();
    for (const rejection of rejections) {
        const key = `${rejection.cause} ${rejection.address ?? rejection.user}`;
        const client = clients.get(key) ?? { ...rejection, count: 0 };
        clients.set(key, { ...client, count: client.count + 1 });
    }
    const notes = [...clients.values()].slice(0, MAX_CLIENTS).map((client) => noteOf(client, now, logins));
    if (clients.size > MAX_CLIENTS) {
        notes.push({
            id: "more-clients",
            text: `Rejected clients that are not listed: ${clients.size - MAX_CLIENTS}.`,
        });
    }
    return notes;
}

function noteOf(rejection: Rejection & { count: number }, now: number, logins: KnownLogins): Note {
    const { cause, time, address, user: given, count } = rejection;
    const user = given && printable(given.slice(0, MAX_USER_LENGTH));
    const client = address ? `The client at ${address}` : `A login as ${JSON.stringify(user)}`;
    const when = `${count === 1 ? "once," : `${count} times, most recently`} ${formatAge((now - time) / 1000)} ago`;
    const explanation = logins.get(given ?? "") ? WORKS_NOW : EXPLANATIONS[cause];
    return { id: cause, address, user, count, text: `${client} failed ${when}: ${explanation}` };
}

/** A finished pod keeps its address in its status, although another pod may have it by now. */
function isFromOwnPod({ objects }: View, { address, time }: Rejection): boolean {
    const pods = (objects as V1Pod[]).filter(({ status }) => status?.podIPs?.some(({ ip }) => ip === address));
    return pods.flatMap(containerStatuses).some(({ state }) => {
        const end = state?.terminated?.finishedAt;
        // Kubernetes rounds its times down to seconds.
        return end === undefined || time < +new Date(end) + 1000;
    });
}

/**
 * Until when a failed login of root may be our own, because the scripts try the new and the previous password during a change.
 * etcd logs no address that would tell them from an application.
 */
function lastOwnLoginFailure(view: View, log: string): number {
    if (view.problem !== undefined || !view.members.every(isHealthy)) {
        return Infinity;
    }
    const lines = parseLog(log);
    const timesOf = (code: LogCode) => lines.filter((line) => line.code === code).map(({ time }) => time);
    return Math.max(
        // The scripts log whole seconds.
        ...timesOf("root-verified").map((time) => time + 1000),
        ...timesOf("root-changed").map((time) => time + SECRET_DELAY_MINUTES * MINUTE),
    );
}
