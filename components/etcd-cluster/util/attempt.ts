/** The result, or undefined if `compute` throws. */
export function attempt<T>(compute: () => T): T | undefined {
    try {
        return compute();
    } catch {
        return undefined;
    }
}
