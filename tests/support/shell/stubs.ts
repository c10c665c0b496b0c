// Shell code that replaces functions, for `Shell.run` in functions.ts.

/** Stubs that print their own names. */
export const named = (...names: string[]) => names.map((name) => `${name}() { echo ${name}; }`).join("\n");

/** Stubs that fail silently. */
export const failing = (...names: string[]) => names.map((name) => `${name}() { return 1; }`).join("\n");

/** Freezes the clock at the given second. */
export const at = (second: number) => `clock_read() { NOW=${second}; }`;

/** Makes cluster_state_compare_and_set fail with the given API error. */
export const unwritten = (reason: "Conflict" | "Forbidden") =>
    `cluster_state_compare_and_set() { KUBE_ERROR='(${reason})'; return 1; }`;

/**
 * A clock, CLOCK, that starts at 0 and advances only in `sleep`. The shell exits with 99 once it passes `most` seconds.
 */
export const sleepsUpTo = (most: number) => `
    CLOCK=0
    clock_read() { NOW=$CLOCK; }
    sleep() { CLOCK=$((CLOCK + $1)); if [ $CLOCK -gt ${most} ]; then exit 99; fi; }`;
