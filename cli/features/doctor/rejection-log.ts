/** Reads etcd's log entries about rejected clients. tests/archive/rejected-clients.test.ts checks them on every version. */
import { isIP } from "net";

import { attempt } from "../../../components/etcd-cluster/for-cli";

/**
 * The errors of a TLS handshake, by cause. "remote error" is an alert from the client. A TCP check leaves no entry, or
 * one with an error that is not listed.
 */
const HANDSHAKE_ERRORS = {
    "plain-http": /^tls: first record does not look like a TLS handshake/,
    // With TLS 1.3, OpenSSL sends its alert unencrypted, which Go reports as a bad MAC.
    "server-not-trusted": /^(remote error: tls: (bad|unknown|expired) certificate|local error: tls: bad record MAC)/,
    "certificate-missing": /^tls: client didn't provide a certificate/,
    "certificate-unknown-ca": /^tls: failed to verify [a-z ]+: x509: certificate signed by unknown authority/,
    "certificate-expired": /^tls: failed to verify [a-z ]+: x509: certificate has expired or is not yet valid/,
};

export type Cause = keyof typeof HANDSHAKE_ERRORS | "login-failed";

export interface Rejection {
    cause: Cause;
    /** Unix time in milliseconds. */
    time: number;
    /** The client's IP address. etcd logs none for a failed login. */
    address?: string;
    /** The name in a failed login, which the client chose freely. */
    user?: string;
}

export function parseRejections(log: string): Rejection[] {
    return log.split("\n").flatMap((line): Rejection[] => {
        const { ts, msg, error, user, "remote-addr": remote } = parseEntry(line);
        const time = Date.parse(String(ts));
        if (msg === "invalid authentication was requested") {
            // etcd also logs this message when auth is off, and the client then continues without a login.
            const hasFailed = /^auth: authentication failed/.test(String(error));
            return hasFailed && typeof user === "string" ? [{ cause: "login-failed", time, user }] : [];
        }
        if (msg !== "rejected connection on client endpoint") {
            return [];
        }
        const [cause] = Object.entries(HANDSHAKE_ERRORS).find(([, pattern]) => pattern.test(String(error))) ?? [];
        const address = String(remote).replace(/^\[|\]?:\d+$/g, "");
        return cause && isIP(address) ? [{ cause: cause as Cause, time, address }] : [];
    });
}

/** The fields of an entry with `log-format` json or console. Any other line has none. */
function parseEntry(line: string): Record<string, unknown> {
    const [, ts, msg, fields = line] = /^(\S+)\twarn\t\S+\t([^\t]+)\t(\{.*)$/s.exec(line) ?? [];
    return attempt(() => ({ ts, msg, ...(JSON.parse(fields) as object) })) ?? {};
}
