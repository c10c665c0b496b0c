/** For each argument: values that are fine, of a wrong type, out of range, and where a hostile text would go. */
export interface Cases {
    good: unknown[];
    /** Fine only beside certain values of other arguments. */
    together?: unknown[];
    type: unknown[];
    range: unknown[];
    /** Values that carry the text; the text itself when left out. */
    carry?: (text: string) => unknown[];
    /** Hostile texts that are fine here, because nothing interprets them. */
    harmless?: string[];
}

/** Hostile texts that can be typed; the others are with HOSTILE, below. */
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

/** What a shell, YAML, a URL, a terminal or Kubernetes' own expansion of variables would take for more than text. */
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
