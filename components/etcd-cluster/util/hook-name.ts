/**
 * Names of hooks. The engine has one list of them for the whole program, where two clusters may have the same name under parents of different
 * types. So the second one gets a number.
 */
const taken = new Map<string, number>();

export function hookName(name: string): string {
    const count = (taken.get(name) ?? 0) + 1;
    taken.set(name, count);
    return count === 1 ? name : `${name}-${count}`;
}
