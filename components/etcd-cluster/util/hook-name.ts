/**
 * Hook names are global to a program, but two clusters can share a name if their parents have different types. Repeated
 * names therefore get a numeric suffix.
 */
const counts = new Map<string, number>();

export function hookName(name: string): string {
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return count === 1 ? name : `${name}-${count}`;
}
