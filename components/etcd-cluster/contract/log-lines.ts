/** The scripts' lines in a pod's log: `TIME POD: TEXT`. Programs go by the code with which some end, as `(log-code: CODE)`. */

export type LogCode =
    /** A member has logged in with the root password in the Secret. */
    | "root-verified"
    /** A member has given root the new password in the Secret. */
    | "root-changed"
    /** A restore's plan is approved. The command has shown the earlier lines while it waited for that plan. */
    | "approved";

export interface LogLine {
    /** In milliseconds, but rounded down to a second. */
    time: number;
    text: string;
    code?: LogCode;
}

/** Skips the lines of other programs, such as etcd. */
export const parseLog = (log: string): LogLine[] =>
    Array.from(
        log.matchAll(/(?<=^|\n)(\d{4}-[\d:T-]+Z) [\w.-]+: ([^\n]*?)(?: \(log-code: ([\w-]+)\))?(?=\n|$)/g),
        ([, time, text, code]) => ({ time: Date.parse(time!), text: text!, code: code as LogCode | undefined }),
    );
