// Lists the property paths that an update would change. The base is the last known live object, pruned to the old
// inputs, so drift appears after a refresh and fields that only the server sets never appear.
import type { Change, ChangeKind } from "../shared/provider";
import { isProperties, Unknown, type Value } from "../shared/values";
import { covers, engineFormat, formatPath, parsePath, type Path, withoutIndexes } from "./paths";

export interface Changes {
    [path: string]: Change;
}

interface Found {
    readonly path: Path;
    readonly kind: ChangeKind;
}

/**
 * Returns the changes from `base` to `news`. A change at or below a path in `replaceOn` replaces the object. An
 * ignored change is still reported if the engine and the official provider quote its path differently, because the
 * official provider then fails to match it.
 */
export function compare(base: Value, news: Value, replaceOn: readonly string[], ignored: readonly string[]): Changes {
    const replacing = replaceOn.map(parsePath);
    const ignoring = ignored.map(parsePath);
    const changes: Changes = {};
    for (const { path, kind } of walk([], base, news)) {
        if (ignoring.some((one) => covers(one, path)) && formatPath(path) === engineFormat(path)) {
            continue;
        }
        const replace = replacing.some((one) => covers(one, withoutIndexes(path)));
        changes[formatPath(path)] = { kind, replace, inputDiff: kind === "delete" };
    }
    return changes;
}

function* walk(path: Path, base: Value | undefined, news: Value | undefined): Generator<Found> {
    if (base === undefined && news === undefined) {
        return;
    }
    if (base === undefined || news === undefined) {
        yield { path, kind: base === undefined ? "add" : "delete" };
    } else if (isProperties(base) && news instanceof Unknown) {
        // The official provider reports an unknown object as the deletion of its old fields.
        yield* walk(path, base, {});
    } else if (isProperties(base) && isProperties(news)) {
        for (const key of new Set([...Object.keys(base), ...Object.keys(news)])) {
            yield* walk([...path, key], base[key], news[key]);
        }
    } else if (Array.isArray(base) && Array.isArray(news)) {
        for (let at = 0; at < Math.max(base.length, news.length); at++) {
            yield* walk([...path, at], base[at], news[at]);
        }
    } else if (base !== news) {
        yield { path, kind: "update" };
    }
}
