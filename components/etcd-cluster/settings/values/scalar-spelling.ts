/**
 * Spellings of single values. Each returns what the value would mean, or undefined if it has no such reading. respell.ts uses the
 * result only if the value is invalid as given and the result is valid.
 */

export type Spelling = (value: unknown) => unknown;

/** Changes only the type, for strings in which every character counts. YAML and `pulumi config` turn `4` and `true` into other types. */
export const exactText = (value: unknown): string | undefined =>
    typeof value === "string" || typeof value === "boolean" || Number.isFinite(value) ? String(value) : undefined;

export const text = (value: unknown): string | undefined => exactText(value)?.trim();

/** A spelling that rewrites the trimmed text. */
export const rewritten =
    (rewrite: (given: string) => unknown): Spelling =>
    (value) => {
        const given = text(value);
        return given === undefined ? undefined : rewrite(given);
    };

export const lowerCase = rewritten((given) => given.toLowerCase());

export const integer = rewritten((given) => (/^[+-]?\d+(\.0+)?$/.test(given) ? Number(given) : undefined));

const TRUE = /^(true|yes|y|on|1|enabled?)$/i;
const FALSE = /^(false|no|n|off|0|disabled?)$/i;

export const boolean = rewritten((given) => (TRUE.test(given) ? true : FALSE.test(given) ? false : undefined));

const meansOff = (given: string): boolean => FALSE.test(given) || /^none$/i.test(given);

export const folded = (name: string): string => name.toLowerCase().replace(/[-_.: ]/g, "");

/** One of the choices. A false value selects the choice that turns the feature off. */
export const choice = (choices: readonly string[]): Spelling =>
    rewritten(
        (given) =>
            choices.find((each) => folded(each) === folded(given)) ??
            choices.find((each) => (TRUE.test(given) ? each === "true" : meansOff(given) && meansOff(each))),
    );

/** For a setting that takes `off` beside its other values. */
export const orOff = (spelling: Spelling): Spelling =>
    rewritten((given) => (meansOff(given) ? "off" : spelling(given)));

/** DNS ignores case, and a final dot only marks a name as complete. */
export const hostName = rewritten((given) => given.toLowerCase().replace(/\.$/, ""));

/** A bucket, or a path in it. */
export const withoutOuterSlashes = rewritten((given) => given.replace(/^\/+|\/+$/g, ""));

/** A URL or registry. Only its path is case-sensitive. */
export const address = rewritten((given) =>
    given.replace(/^(\w+:\/\/)?[^/]*/, (origin) => origin.toLowerCase()).replace(/\/+$/, ""),
);

/** Reads the sizes `5GiB`, `5 gi` and `5 G`, but not `5GB` or `5g`, which people use for both 5G and 5Gi. */
export const size = rewritten((given) => {
    const [, amount, binary] = /^([\d.]+) *([kmgtp])ib?$/i.exec(given) ?? [];
    return binary === undefined ? given.replace(/(?<=\d) +(?=[kMGTP]$)/, "") : `${amount}${binary.toUpperCase()}i`;
});

/** Reads CPU amounts such as `500 m` or `2 cores`. */
export const cpus = rewritten((given) => given.replace(/(?<=\d) *(cores?|v?cpus?)$/i, "").replace(/ +m$/, "m"));
