/** Without what is undefined, which says as little as what is not there. */
export const given = <T extends object>(values: T) =>
    Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as T;
