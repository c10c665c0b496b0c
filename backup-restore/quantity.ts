/** Parses Kubernetes quantities such as 1Gi, 500m and 2e3. */

const BINARY = { Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40, Pi: 2 ** 50, Ei: 2 ** 60 };
const DECIMAL = { n: 1e-9, u: 1e-6, m: 1e-3, "": 1, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, E: 1e18 };
const FACTORS: Record<string, number> = { ...BINARY, ...DECIMAL };

/** The numeric value, or undefined if the text is not a quantity. */
export function parseQuantity(text: string): number | undefined {
    const match = /^([+-]?(?:\d+\.?\d*|\.\d+))([eE][+-]?\d+|[KMGTPE]i|[numkMGTPE])?$/.exec(text);
    if (!match) {
        return undefined;
    }
    const suffix = match[2] ?? "";
    const exponent = /^[eE]([+-]?\d+)$/.exec(suffix);
    return Number(match[1]) * (exponent ? 10 ** Number(exponent[1]) : FACTORS[suffix]!);
}

/** A size as the API server stores it: a whole number with the largest suffix of the same kind. */
export function canonicalSize(text: string): string {
    const bytes = parseQuantity(text)!;
    const units = Object.entries(text.endsWith("i") ? BINARY : DECIMAL).reverse();
    const [suffix, factor] = units.find(([, each]) => each >= 1 && bytes % each === 0) ?? [];
    return factor === undefined || /e[+-]?\d/i.test(text) ? text : `${bytes / factor}${suffix}`;
}
