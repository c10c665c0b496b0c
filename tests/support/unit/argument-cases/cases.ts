/** Test values for one argument: valid, wrongly typed, and out of range. */
export interface Cases {
    good: unknown[];
    /** Valid only together with certain other arguments. */
    together?: unknown[];
    type: unknown[];
    range: unknown[];
    /** Embeds a hostile string in values of this argument. By default the string itself is the value. */
    carry?: (text: string) => unknown[];
    /** Hostile strings that are valid here because nothing interprets them. */
    harmless?: string[];
}

/** The printable subset of HOSTILE. */
export const PRINTABLE = [
    "$(id)",
    "`id`",
    "a;b",
    "a b",
    "a'b",
    'a"b',
    "a\\b",
    "../a",
    "${HOME}",
    "$(HOME)",
    "--help",
    "{{a}}",
];

/** Strings with a special meaning to a shell, YAML, a URL, a terminal or Kubernetes' variable expansion. */
export const HOSTILE = [
    ...PRINTABLE,
    "a\nb",
    "a\r\nb",
    "a\n",
    "a\u0000b",
    "a\u001b[2J",
    "\u202ea",
    "é",
    "ａ",
    "x".repeat(300),
];
