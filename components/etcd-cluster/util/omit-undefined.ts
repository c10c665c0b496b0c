/** Returns a copy without the undefined properties, so that they count as unset. */
export const omitUndefined = <T extends object>(values: T) =>
    Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as T;
