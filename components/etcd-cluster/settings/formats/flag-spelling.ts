import { isRecord } from "../values/checks";
import { mapOf } from "../values/respell";
import { folded, type Spelling } from "../values/scalar-spelling";
import { annotations } from "../values/setting";
import { ALLOWED_FLAGS } from "./flags-allowed";

/** Spelling assumes the newest etcd, which has every feature gate. Validation compares the flags with the actual version. */
const NEWEST_LINE = "3.7";

const flagValues = mapOf((name) => {
    const flag = ALLOWED_FLAGS.get(name);
    const check = (value: unknown): boolean => flag?.check(value, NEWEST_LINE) === true;
    return { check: Object.assign(check, { choices: flag?.check.choices }), spelling: flag?.spelling };
});

/** The flag that `--log-level`, `logLevel` or `ETCD_LOG_LEVEL` stands for. */
function flagNamed(given: string): string {
    const name = folded(given.replace(/^ETCD_/, ""));
    return [...ALLOWED_FLAGS.keys()].find((flag) => folded(flag) === name) ?? given.replace(/^--/, "");
}

/** Invalid values become strings too, so that validation reports them by flag. */
export const flags: Spelling = (value) => {
    if (!isRecord(value)) {
        return undefined;
    }
    const renamed = Object.fromEntries(Object.entries(value).map(([name, part]) => [flagNamed(name), part]));
    // Neither of two spellings of one flag may win silently.
    const hasDuplicates = Object.keys(renamed).length < Object.keys(value).length;
    return flagValues(annotations(hasDuplicates ? value : renamed));
};
