// Shell code that takes the place of functions, for Shell.run of scripts-functions.ts.

/** These only print their names. */
export const named = (...names: string[]) => names.map((name) => `${name}() { echo ${name}; }`).join("\n");

/** These fail, and say nothing. */
export const failing = (...names: string[]) => names.map((name) => `${name}() { return 1; }`).join("\n");

/** The clock stands at that second. */
export const at = (second: number) => `clock_read() { NOW=${second}; }`;

/** The API server refuses cluster_state_compare_and_set for that reason. */
export const unwritten = (reason: "Conflict" | "Forbidden") =>
    `cluster_state_compare_and_set() { KUBE_ERROR='(${reason})'; return 1; }`;

/** A clock, CLOCK, that begins at 0 and that only `sleep` moves. A shell that still waits after `most` seconds ends with 99. */
export const sleepsUpTo = (most: number) => `
    CLOCK=0
    clock_read() { NOW=$CLOCK; }
    sleep() { CLOCK=$((CLOCK + $1)); if [ $CLOCK -gt ${most} ]; then exit 99; fi; }`;
