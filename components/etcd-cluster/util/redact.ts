/** Keeps the values of secret Outputs out of messages. */

/** Replacing shorter values would garble a message, and they are too short to be credentials. */
const MIN_LENGTH = 4;

export const stringsIn = (value: unknown): string[] =>
    typeof value === "string"
        ? [value]
        : typeof value === "object"
          ? Object.values(value ?? {}).flatMap(stringsIn)
          : [];

export const redacted = (text: string, secrets: string[]): string =>
    secrets
        .filter((secret) => secret.length >= MIN_LENGTH)
        .sort((a, b) => b.length - a.length)
        .reduce((rest, secret) => rest.replaceAll(secret, "[secret]"), text);

export const withRedactedError = <T>(work: Promise<T>, secrets: Promise<string[]>): Promise<T> =>
    work.catch(async ({ message }: Error) => {
        throw new Error(redacted(message, await secrets));
    });
