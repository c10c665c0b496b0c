/** Shows the characters that a reader cannot see, or cannot tell from a space. They come with text that is pasted from a web page. */

const INVISIBLE = /(?! )[\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]/u;
const UNPRINTABLE = new RegExp(`\\p{Cc}|${INVISIBLE.source}`, "gu");

const hexCode = (character: string): string => character.codePointAt(0)!.toString(16);

/** A character's code point, such as U+00A0. */
export const codePoint = (character: string): string => `U+${hexCode(character).toUpperCase().padStart(4, "0")}`;

export const printable = (text: string): string =>
    text.replace(UNPRINTABLE, (character) => `\\u{${hexCode(character)}}`);

/** Describes the first invisible character in the text, if there is one. */
export function describeInvisible(text: string): string | undefined {
    const [character] = INVISIBLE.exec(text) ?? [];
    if (character === undefined) {
        return undefined;
    }
    const kind = /[\u00a0\u2007\u202f]/.test(character) ? "a no-break space" : "an invisible character";
    return `${kind} (${codePoint(character)})`;
}
