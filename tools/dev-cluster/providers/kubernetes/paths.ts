// Pulumi property paths, such as `spec.ports[0].name` and `metadata.labels["app.kubernetes.io/name"]`.
export type Key = string | number;
export type Path = readonly Key[];

/** Formats a path as the official provider does in a diff: a key is quoted only if it contains one of `."[]`. */
export function formatPath(path: Path): string {
    return format(path, (key) => /[."[\]]/.test(key));
}

/** Formats a path as the engine does, which quotes more keys than the official provider. */
export function engineFormat(path: Path): string {
    return format(path, (key) => !isPlainKey(key));
}

function format(path: Path, needsQuotes: (key: string) => boolean): string {
    return path.reduce<string>((text, key) => {
        if (typeof key === "number") {
            return `${text}[${key}]`;
        }
        if (needsQuotes(key)) {
            return `${text}["${key.replaceAll('"', '\\"')}"]`;
        }
        return text === "" ? key : `${text}.${key}`;
    }, "");
}

/** Whether the engine leaves the key unquoted: only letters, digits and underscores. A hyphen forces quotes. */
export function isPlainKey(key: Key): boolean {
    return typeof key === "string" && /^\w+$/.test(key);
}

/** Both `[*]` and `*` parse to "*", which matches any key. */
export function parsePath(text: string): Path {
    const keys: Key[] = [];
    for (const part of text.matchAll(/\["((?:[^"\\]|\\.)*)"\]|\[(\d+)\]|\[(\*)\]|([^.[\]]+)/g)) {
        const [, quoted, index, star, plain] = part;
        keys.push(index === undefined ? (quoted?.replaceAll('\\"', '"') ?? star ?? plain ?? "") : Number(index));
    }
    return keys;
}

/** Whether `outer` is `inner` or one of its ancestors. */
export function covers(outer: Path, inner: Path): boolean {
    return outer.length <= inner.length && outer.every((key, at) => key === "*" || String(key) === String(inner[at]));
}

/** Removes list indexes, to match the form of the `replaceOn` paths. */
export function withoutIndexes(path: Path): Path {
    return path.filter((key) => typeof key === "string");
}
