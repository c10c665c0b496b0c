/** Finds and classifies the programs that the scripts call. An unclassified program would have no kill points. */
import * as fs from "fs";
import * as path from "path";

import { scriptNames } from "../../../tools/support/scripts";

/** These programs only read or print. Their output goes to a variable, or to a file that takes effect through `mv`. */
export const HARMLESS = new Set(
    "[ awk base64 cat cut date df dirname du echo free grep head hexdump id ls md5sum mktemp pidof printf sed seq sha1sum sha256sum sleep sort stat sum tail test tr true wc xxd".split(
        " ",
    ),
);

/** Programs with side effects. shim.sh wraps each one, either directly or through `timeout`. */
export const POINTS = new Set(
    "etcd etcdctl etcdutl find fsync kill kubectl mkdir mkfifo mv nc rm sync timeout wget".split(" "),
);

const POSITION = String.raw`(?:^|[;&|({!]|\b(?:then|do|else|if|while|until|timeout \S+)\s)\s*(?:\w+=\S*\s+)*`;

/** Comments and arithmetic, which contain no commands. */
const NOT_CODE = [/(^|\s)#.*$/gm, /\$\(\([^()]*\)\)/g];

/** The restore Job and the command run these scripts with `kubectl exec`, and so without shim.sh. */
const WITHOUT_SHIM = /^member\/(writes\.sh|receive\.sh|for-cli\/)/;

/** The code of each script that a member's container runs itself, by name, without comments and plain arithmetic. */
export function codeOf(directory: string): Map<string, string> {
    const names = scriptNames(directory).filter((name) => /^(lib|member)\//.test(name) && !WITHOUT_SHIM.test(name));
    const code = (name: string) =>
        NOT_CODE.reduce(
            (text, aside) => text.replaceAll(aside, ""),
            fs.readFileSync(path.join(directory, name), "utf8"),
        );
    return new Map(names.map((name) => [name, code(name)]));
}

/** The `programs` that appear in command position and are not defined as shell functions. */
export function programsCalled(code: Iterable<string>, programs: Iterable<string>): string[] {
    const text = [...code].join("\n");
    const called = (program: string) => new RegExp(`${POSITION}${RegExp.escape(program)}(?=[\\s;)]|$)`, "m").test(text);
    return [...programs].filter((program) => called(program) && !text.includes(`\n${program}() {`));
}
