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
    constructor(reason: string) {
        super(`${reason}\nNothing was changed.`);
    }
}

export class UsageError extends Error {}

export const exitCodeOf = (error: unknown): number =>
    error instanceof Refusal ? EXIT.refused : error instanceof UsageError ? EXIT.usage : EXIT.failed;
