/** The exit codes, and the errors that lead to them. */

export const EXIT = { ok: 0, failed: 1, usage: 2, refused: 3, unhealthy: 4 } as const;

export const EXIT_MEANINGS: Record<keyof typeof EXIT, string> = {
    ok: "success",
    failed: "the command failed",
    usage: "the command line is wrong",
    refused: "refused, and nothing was changed",
    unhealthy: "the cluster needs another step, which the output names",
};

export class Refusal extends Error {
    readonly reason: string;

    /** `next` is the command that must come first, if the refusal knows it. */
    constructor(
        readonly why: string,
        readonly next?: string,
    ) {
        const reason = next ? `${why} Next: ${next}` : why;
        super(`${reason}\nNothing was changed.`);
        this.reason = reason;
    }
}

export class UsageError extends Error {}

/** The cluster does not exist. `status` then exits with 1, and the other commands report a usage error. */
export class NoCluster extends UsageError {}

/** A `catch` handler that turns a refusal into a failure, because a refusal promises that nothing was changed. */
export const afterFirstChange =
    (hasChanged = true) =>
    (error: unknown): never => {
        throw hasChanged && error instanceof Refusal ? new Error(error.reason) : error;
    };

export function chooseExitCode(error: unknown, command?: string): number {
    const isUsage = error instanceof UsageError && !(error instanceof NoCluster && command === "status");
    return error instanceof Refusal ? EXIT.refused : isUsage ? EXIT.usage : EXIT.failed;
}
