// Time for functions that wait, in a shell of scripts-functions.ts.

/** A clock, CLOCK, that begins at 0 and that only `sleep` moves. A shell that still waits after `most` seconds ends with 99. */
export const sleepsUpTo = (most: number) => `
    CLOCK=0
    read_clock() { NOW=$CLOCK; }
    sleep() { CLOCK=$((CLOCK + $1)); if [ $CLOCK -gt ${most} ]; then exit 99; fi; }`;
