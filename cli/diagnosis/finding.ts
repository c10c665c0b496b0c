/** What the doctor reports. */

export interface Advice {
    /** Whether the data is safe, as a sentence. */
    data: string;
    /** What to know or do before the command. */
    advice?: string;
    /** The command to run next. Words in capitals are for the user to fill in. */
    next: string;
    manual: string;
}

export interface Finding extends Advice {
    /** A stable name for the finding, on which programs rely. */
    id: string;
    problem: string;
}

export type Found = Finding | false | undefined;

export const SAFE = "The data is safe.";
export const UNCHANGED = "Nothing on the volumes was changed.";
